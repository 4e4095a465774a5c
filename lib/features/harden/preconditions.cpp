#include "harden/preconditions.h"

#include "base/hint.h"
#include "base/text.h"
#include "checks/gitops_check.h"
#include "checks/verdicts.h"
#include "fleet/grouping.h"
#include "generated/hook_probe.h"
#include "kube/pod_exec.h"
#include "model/isolation.h"
#include "model/persistence.h"
#include "rules/condition/findings.h"
#include "session/node_container.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

namespace redisctl::harden {

namespace {

using failover::Checks;
using failover::Verdicts;

constexpr const char* replication_check = "replication";
constexpr const char* hook_commands_check = "hook-commands";
constexpr const char* hook_probe_check = "hook-probe";
constexpr const char* readiness_check = "readiness";
constexpr const char* persistence_check = "data-files";
constexpr Millis hook_probe_timeout{10'000};

void check_replication(const InstanceState& state, Checks& out) {
    const NodeState* master = state.only_master();
    std::vector<std::string> problems;
    if (master == nullptr) problems.emplace_back("there is no single master");
    for (const NodeState& node : state.nodes) {
        if (!node.view)
            problems.push_back(fmt::format("{}: {}", node.name, node.error()->message));
        else if (&node != master && !node.is_connected_replica())
            problems.push_back(node.name + " is not connected to the master");
        else if (node.admits_master && !*node.admits_master)
            problems.push_back("the master could not log in to " + node.name + " as a replica");
    }
    Verdicts(out, replication_check, {}, "a master that every replica reaches", Hint("doctor"))
        .block_if_any(problems, "all replicas are connected");
}

// The deployment can replace all pods at once, and the hooks can keep only what is in the data files.
void check_persistence(const InstanceState& state, Checks& out) {
    std::vector<std::string> without, unknown;
    for (const NodeState& node : state.nodes) {
        const bool has_aof = node.counter("aof_enabled") == 1;
        if (!has_aof && model::persists(node) == false) without.push_back(node.name);
        if (!has_aof && node.view && !model::persists(node).has_value()) unknown.push_back(node.name);
    }
    const Verdicts verdict(out, persistence_check, {}, "an AOF or RDB snapshots on every node",
                           "set appendonly yes, or a save point, in the Helm values; to keep the data during that "
                           "rollout, first run: " +
                               Hint("config set", "appendonly", "yes"));
    if (!without.empty())
        verdict.block(fmt::format("{} would restart empty", fmt::join(without, ", ")));
    else if (!unknown.empty())
        verdict.warn_unknown(fmt::format("the save points of {} cannot be read", fmt::join(unknown, ", ")));
    else
        verdict.good_if(true, "all nodes save their data");
}

// After all pods are deleted, the master's pod is created only when those with lower ordinals are Ready.
void check_readiness_without_master(const InstanceState& state, const Release& release, Checks& out) {
    std::vector<std::string> problems;
    for (const Workload& workload : release.workloads) {
        if (!workload.creates_in_order || workload.pods < 2) continue;
        for (const char* probe : {"readinessProbe", "startupProbe"})
            if (workload.container.value(probe, Json::object()).dump().find("master_link_status") != std::string::npos)
                problems.push_back(fmt::format("the {} of {} needs a link to the master", probe, workload.name));
        const NodeState* first = state.node(workload.name + "-0");
        const std::string* serves = first == nullptr ? nullptr : first->find_setting("replica-serve-stale-data");
        if (serves != nullptr && *serves == "no")
            problems.push_back(first->name + " has replica-serve-stale-data no, so it fails PING without a master");
    }
    Verdicts(out, readiness_check, {}, "replicas that become Ready without a master",
             "change that in the Helm values, or set podManagementPolicy to Parallel; otherwise a restart of all pods "
             "can leave no master")
        .block_if_any(problems, "they need no master");
}

// The hooks log in as the user `default`, whoever runs redisctl.
model::Ability ability_of_hooks(const NodeState& node, std::string_view command,
                                const std::vector<std::string>& categories) {
    using enum model::Ability;
    const model::CommandEntry* entry = node.command(command);
    if (model::ability(node, command) == missing || (entry != nullptr && !entry->exists)) return missing;
    if (const redis::AclUser* user = node.user("default"))
        return user->enabled && user->lacks(command, categories).empty() ? yes : denied;
    if (node.own_user != "default") return unknown;
    if (command == "client|list") return node.clients ? yes : denied;
    return command == "info" ? yes : model::ability(node, command);
}

void check_hook_commands(const NodeState& node, Checks& out) {
    // With their ACL categories, from the command reference.
    static const std::map<std::string_view, std::vector<std::string>> commands{
        {"info", {"@slow", "@dangerous"}},
        {"replicaof", {"@admin", "@slow", "@dangerous"}},
        {"multi", {"@fast", "@transaction"}},
        {"exec", {"@slow", "@transaction"}},
        {"client|list", {"@admin", "@slow", "@dangerous", "@connection"}}};
    std::map<model::Ability, std::vector<std::string_view>> by_ability;
    for (const auto& [command, categories] : commands)
        by_ability[ability_of_hooks(node, command, categories)].push_back(command);

    const Verdicts verdict(out, hook_commands_check, node.name, "the user default may run the hooks' commands");
    if (const auto& missing = by_ability[model::Ability::missing]; !missing.empty())
        verdict.hint("enable it in the Helm values").block(fmt::format("{} is disabled", fmt::join(missing, ", ")));
    else if (const auto& denied = by_ability[model::Ability::denied]; !denied.empty())
        verdict.hint(fmt::format("add to the rules of default in the Helm values: on +{}", fmt::join(denied, " +")))
            .block(fmt::format("it may not run {}", fmt::join(denied, ", ")));
    else if (!by_ability[model::Ability::unknown].empty())
        verdict.hint("log in as a user who may run ACL LIST, with --user and --password-file")
            .unknown("its rules cannot be read");
    else
        verdict.good_if(true, "all are permitted");
}

std::unique_ptr<kube::PodExec> start_hook_probe(kube::Client& client, const InstanceState& state,
                                                const Release& release, const NodeState& node) {
    // Until `harden --apply`, only a pod that is Ready has a name on Bitnami.
    std::string peer = node.pod;
    for (const kube::Pod* pod : state.pods)
        if (pod->ready && pod->meta.name != node.pod) peer = pod->meta.name;
    model::PodHook probe = release.hook;
    for (const Workload& workload : release.workloads)
        if (workload.name == fleet::workload(*pod_of(state, node))) probe.settings["config"] = workload.config_files;
    probe.settings["peer"] = peer + "." + probe.setting("headless");
    kube::ExecQuestion question{node.ns, node.pod, container_of(*pod_of(state, node), node),
                                probe.command(redisctl_hook_probe, "redisctl-hook-probe"), false};
    return std::make_unique<kube::PodExec>(client, std::move(question), Deadline::after(hook_probe_timeout));
}

// "no reply" if the probe did not get that far in time.
std::string probe_result(const std::string& output, std::string_view subject) {
    for (const std::string_view line : split(output, '\n'))
        if (line.starts_with(subject)) return printable(trim(line.substr(subject.size())));
    return "no reply";
}

void judge_hook_probe(const Release& release, const NodeState& node, kube::PodExec& probe, Checks& out) {
    const Verdicts verdict(out, hook_probe_check, node.name, "a container in which the hooks work");
    const std::string output = probe.take_output();
    // The released Roles for `harden` lack pods/exec.
    if (output.empty() && probe.ended() && !probe.result() && !probe.connected()) {
        const Error& error = probe.result().error();
        return verdict.hint(error.hint)
            .warn_unknown("the hooks' programs, password and network were not tried: " + error.message);
    }
    if (output.empty())
        return verdict.hint("the image needs a POSIX shell: " + Hint("shell", node.name)).unknown("sh gave no output");

    struct Subject {
        std::string_view name;
        std::string what, hint;
    };
    const std::string network_hint =
        "let the pods reach each other and themselves: " + Hint::kubectl("get networkpolicies", "-n", node.ns);
    const std::vector<Subject> subjects{
        {"programs", "programs", "use an image that has them"},
        {"volume", "data directory", "let the container's user write to it"},
        {"login", "login as default",
         fmt::format("make {} the password of the user default", release.hook.setting("password_variable"))},
        {"service", "connection to Service " + release.hook.setting("service"), network_hint},
        {"peer", "connection to another pod", network_hint}};
    for (const Subject& subject : subjects)
        if (const std::string result = probe_result(output, subject.name); result != "ok")
            return verdict.hint(subject.hint).block(fmt::format("{}: {}", subject.what, result));
    verdict.good_if(true, "programs, login and network work");
}

Result<void> probe_pods(Context& context, const InstanceState& state, const Release& release, Checks& out) {
    std::vector<std::pair<const NodeState*, std::unique_ptr<kube::PodExec>>> probes;
    for (const NodeState& node : state.nodes)
        if (node.view) probes.emplace_back(&node, start_hook_probe(*context.client(), state, release, node));
    const auto have_ended = [&] {
        return std::ranges::all_of(probes, [](const auto& one) { return one.second->ended(); });
    };
    // A probe that cannot connect reports that first.
    const Result<void> waited = context.loop().run(have_ended, Deadline::after(hook_probe_timeout + Millis(1'000)));
    if (!waited && waited.error().code == ErrorCode::interrupted) return fail(waited.error());
    for (const auto& [node, probe] : probes) judge_hook_probe(release, *node, *probe, out);
    return {};
}

}  // namespace

Result<Checks> check_preconditions(Context& context, const InstanceState& state, const Release& release,
                                   const std::vector<std::string>& overrides) {
    Checks checks;
    check_replication(state, checks);
    check_persistence(state, checks);
    check_readiness_without_master(state, release, checks);
    for (const NodeState& node : state.nodes)
        if (node.view) check_hook_commands(node, checks);
    // The probe would only fail on the missing DNS name.
    if (std::ranges::any_of(state.services, model::requires_admission))
        Verdicts(checks, hook_probe_check, {}, "a DNS name for every pod", Hint("heal", "--apply"))
            .block("a failover has isolated the initial master");
    else
        TRY(probe_pods(context, state, release, checks));
    for (changes::Check& check : checks) check.overridable = true;
    TRY(failover::apply_overrides(checks, overrides,
                                  {replication_check, persistence_check, readiness_check, hook_commands_check,
                                   hook_probe_check, failover::gitops_check_name}));
    return checks;
}

}  // namespace redisctl::harden
