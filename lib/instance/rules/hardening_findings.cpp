#include "rules/hardening_findings.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "model/data_ranking.h"
#include "model/hardening.h"
#include "model/hook_scripts.h"
#include "model/services.h"
#include "rules/hook_client.h"
#include "rules/pod_scripts.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace redisctl::rules {

namespace {

constexpr std::string_view start_hook_advice = "the start hook of";

void add_incomplete_hardening(Findings& out, Severity severity, std::string message, std::string hint) {
    out.add(severity, "HARDENING_INCOMPLETE", "", std::move(message), std::move(hint));
}

std::string deploy_values_hint(const Findings& out) {
    return "deploy the values of: " + out.command("harden");
}

// nullopt if its start script cannot be read.
std::optional<bool> starts_with_flag(const InstanceState& state, const kube::Pod& pod, const std::string& word) {
    for (const kube::Container& container : pod.containers)
        if (std::ranges::count(fleet::words(container), word) > 0) return true;
    const std::optional<ScriptFile> file = start_script_file(pod);
    if (!file) return false;
    const auto files = state.scripts.find(file->config_map);
    if (files == state.scripts.end() || !files->second || !files->second->contains(file->name)) return std::nullopt;
    const std::string& script = files->second->at(file->name);
    const auto contains = [&](const std::string& text) { return script.find(text) != std::string::npos; };
    return contains('"' + word + '"') || contains(' ' + word + ' ');
}

void find_hooks_without_flags(Findings& out, const InstanceState& state) {
    const std::optional<model::PodHook> hook = model::first_start_hook(state);
    if (!hook) return;
    const std::string service = hook->setting("service");
    std::vector<std::string> pods;
    for (const kube::Pod* pod : state.pods)
        if (model::start_hook_of(*pod) && starts_with_flag(state, *pod, service) == false)
            pods.push_back(pod->meta.name);
    if (pods.empty()) return;
    add_incomplete_hardening(
        out, Severity::critical,
        fmt::format("{}: the server does not start as a replica of Service {}, so a restart can undo a failover; a "
                    "Helm rollback has failed halfway, or other values override harden.yaml",
                    some_of(pods), service),
        fmt::format("deploy harden.yaml again, with Helm: {}\nto print it: {}", hardening_upgrade(state),
                    out.command("harden")));
}

// Only the scripts of this program's own version can be compared.
bool has_altered_hook(const kube::Container& container) {
    const auto is_altered = [](const std::vector<std::string>& command, const model::HookScript& script) {
        const std::optional<model::PodHook> hook = model::parse_hook(command, script.name);
        return hook && hook->version == script.version && !script.is_run_by(command);
    };
    return is_altered(container.post_start, model::start_hook_script()) ||
           is_altered(container.pre_stop, model::stop_hook_script());
}

void find_about_hooked_pods(Findings& out, const InstanceState& state) {
    std::vector<std::string> without_hook, outdated, altered;
    for (const kube::Pod* pod : state.pods) {
        const std::optional<model::PodHook> hook = model::start_hook_of(*pod);
        if (!hook)
            without_hook.push_back(pod->meta.name);
        else if (hook->version < model::start_hook_version)
            outdated.push_back(pod->meta.name);
        else if (std::ranges::any_of(pod->containers, has_altered_hook))
            altered.push_back(pod->meta.name);
    }
    if (!altered.empty())
        add_incomplete_hardening(
            out, Severity::warning,
            some_of(altered) +
                ": a hook's script is not the one that redisctl prints; an edit or a substitution of "
                "variables has changed it",
            "print and deploy the values again: " + out.command("harden"));
    if (!without_hook.empty())
        add_incomplete_hardening(
            out, Severity::warning,
            some_of(without_hook) + ": no start hook, so a restart can undo a failover or leave no master",
            "unless a rollout is under way, " + deploy_values_hint(out));
    if (!outdated.empty())
        add_incomplete_hardening(out, Severity::info, some_of(outdated) + ": the start hook is from an older redisctl",
                                 "print and deploy the values again: " + out.command("harden"));
}

void find_about_master_service(Findings& out, const InstanceState& state, const model::PodHook& hook) {
    const std::string name = hook.setting("service");
    const kube::Service* service = model::service_named(state, name);
    if (service == nullptr || service->selector.empty()) return;
    if (!service->publish_not_ready)
        add_incomplete_hardening(
            out, Severity::warning,
            fmt::format("Service {} is not prepared, so a replaced master refuses writes until its pod is ready", name),
            out.command("harden", "--apply"));
    // GITOPS_UNDOES_FAILOVER covers a controller, whose settings decide.
    if (model::is_exempt_by_values(state, *service) || kube::gitops_owner(service->meta)) return;
    const bool is_applied = service->has_applied_selector || model::is_applied_as_manifest(service->meta);
    if (!is_applied || model::is_kustomized(*service) || !model::is_hardened(state)) return;
    add_incomplete_hardening(
        out, Severity::warning,
        fmt::format("the manifest of Service {} still has a selector, so the next sync undoes a failover", name),
        "follow the steps of: " + out.command("harden", "--kustomize"));
}

void find_about_headless_service(Findings& out, const InstanceState& state, const model::PodHook& hook) {
    const kube::Service* service = model::service_named(state, hook.setting("headless"));
    if (service == nullptr || service->publish_not_ready) return;
    add_incomplete_hardening(
        out, Severity::info,
        fmt::format("Service {} hides pods that are not ready, so a restarted pod has no name for the others",
                    service->meta.name),
        out.command("harden", "--apply"));
}

void find_prepared_services(Findings& out, const InstanceState& state) {
    std::vector<std::string> names;
    for (const kube::Service& service : state.services)
        if (service.meta.annotations.contains(model::prepared_annotation)) names.push_back(service.meta.name);
    if (names.empty()) return;
    add_incomplete_hardening(
        out, Severity::warning,
        fmt::format("Service {} is prepared, but no pod has the start hook, so a restart undoes a failover",
                    names.front()),
        fmt::format("{}\nin a subchart, they belong under the name of that dependency\n"
                    "if you have removed them on purpose: {}",
                    deploy_values_hint(out), out.command("harden", "--remove")));
}

// Empty if there is a master, or if the best data is unknown.
std::string node_to_keep(const InstanceState& state) {
    const auto is_comparable = [](const NodeState& node) { return node.view && node.view->loading != true; };
    if (state.has_master() || !std::ranges::all_of(state.nodes, is_comparable)) return {};
    const model::DataRanking ranking = model::rank_data(state, model::data_holders(state));
    return ranking.best.empty() ? std::string() : ranking.best.front();
}

void replace_role_hints(InstanceState& state, const std::string& hint, const std::string& command) {
    for (Finding& finding : state.findings) {
        if (finding.hint_command != "heal") continue;
        finding.hint = hint;
        finding.hint_command = command;
    }
}

bool has_outdated_service_port(const InstanceState& state) {
    const std::optional<net::HostPort> followed = model::start_master(state);
    const std::optional<model::PodHook> hook = model::first_start_hook(state);
    return followed && hook && parse_port(hook->setting("service_port")) != followed->port;
}

// The pod that the hooks' Service selects, if it does not exist; otherwise empty.
std::string absent_master_pod(const InstanceState& state) {
    const std::optional<model::PodHook> hook = model::first_start_hook(state);
    const kube::Service* service = hook ? model::service_named(state, hook->setting("service")) : nullptr;
    if (service == nullptr) return {};
    const auto selected = service->selector.find(std::string(kube::pod_name_label));
    return selected == service->selector.end() || state.node(selected->second) != nullptr ? "" : selected->second;
}

// With OrderedReady, Kubernetes creates a pod only when those with lower ordinals are Ready.
void explain_withheld_master_pod(InstanceState& state) {
    const std::string master = absent_master_pod(state);
    const auto holds_it_back = [&](const kube::Pod* pod) {
        const bool is_earlier = master.starts_with(fleet::workload(*pod) + "-") && natural_less(pod->meta.name, master);
        const NodeState* node = state.node(pod->meta.name);
        return is_earlier && !pod->ready && node != nullptr && (node->view || kube::is_in_crash_loop(*pod));
    };
    const auto pod = std::ranges::find_if(state.pods, holds_it_back);
    const auto finding = std::ranges::find(state.findings, "NO_MASTER", &Finding::code);
    if (pod == state.pods.end() || finding == state.findings.end()) return;
    const std::string& name = (*pod)->meta.name;
    finding->message += fmt::format("; Kubernetes creates the master's pod {} only when {} is Ready", master, name);
    const Findings out(state);
    // A StatefulSet does not replace such a pod in a rollout, even if the new template would work.
    const std::string remedy =
        kube::is_in_crash_loop(**pod)
            ? fmt::format("let {} start from the current template: {}", name, out.kubectl("delete pod", name))
            : fmt::format(
                  "{} must become Ready without a master, which needs replica-serve-stale-data yes and a "
                  "probe that ignores its link: {}",
                  name, out.kubectl("describe pod", name));
    finding->hint = fmt::format("{}\notherwise, give up the data of {}: {}", remedy, master, finding->hint);
}

}  // namespace

void find_missing_master_service(Findings& out, const InstanceState& state) {
    const std::optional<model::PodHook> hook = model::first_start_hook(state);
    if (!hook || !state.services_known) return;
    const std::string name = hook->setting("service");
    const kube::Service* service = model::service_named(state, name);
    if (service != nullptr && !service->selector.empty()) return;
    out.add(Severity::critical, "MASTER_SERVICE_MISSING", "",
            fmt::format("Service {} is missing or has no selector, so clients and restarted pods find no master", name),
            out.command("harden", "--apply"));
}

void advise_about_start_hook(InstanceState& state) {
    const NodeState* selected = model::node_awaiting_promotion(state);
    if (selected == nullptr) return explain_withheld_master_pod(state);
    const Findings out(state);
    if (model::is_start_hook_working(state)) {
        const char* activity = state.has_master() ? "is copying newer data" : "will promote it";
        const std::string hint =
            fmt::format("{} {} {}; wait: {}\nif it does not finish: {}", start_hook_advice, selected->name, activity,
                        out.command("wait", "--for", "healthy"), out.command("heal"));
        return replace_role_hints(state, hint, {});
    }
    if (const std::string best = node_to_keep(state); !best.empty())
        replace_role_hints(state, out.command("heal", "--keep", best, "--apply"), "heal");
}

void explain_removed_master_pod(InstanceState& state, const std::vector<kube::StatefulSet>& sets) {
    const std::string master = absent_master_pod(state);
    const auto finding = std::ranges::find(state.findings, "NO_MASTER", &Finding::code);
    if (master.empty() || finding == state.findings.end()) return;
    const size_t dash = master.rfind('-');
    for (const kube::StatefulSet& set : sets) {
        if (set.meta.ns != state.ns || set.meta.name != master.substr(0, dash)) continue;
        if (parse_int(master.substr(dash + 1)) < set.replicas) continue;
        finding->message +=
            fmt::format("; the master's Service selects {}, which a scale-down of StatefulSet {} has removed", master,
                        set.meta.name);
        finding->hint += fmt::format("\nor raise the number of replicas again, so that {} returns", master);
    }
}

void explain_by_start_hook(InstanceState& state, const std::vector<std::string>& log) {
    constexpr std::string_view prefix = "redisctl start hook: ";
    constexpr int64_t routing_seconds = 10;  // until a new pod is behind its Service
    const NodeState* selected = model::node_awaiting_promotion(state);
    std::string message;
    for (const std::string& line : log)
        if (line.starts_with(prefix)) message = line.substr(prefix.size());
    const auto contains = [&](std::string_view text) { return message.find(text) != std::string::npos; };
    if (selected == nullptr || (!message.starts_with("waiting") && !contains(" failed on "))) return;
    if (message.starts_with("waiting for") && selected->view->uptime_seconds < routing_seconds) return;

    const Findings out(state);
    const std::string best = node_to_keep(state);
    std::string heal = (best.empty() ? out.command("heal") : out.command("heal", "--keep", best, "--apply")).text();
    // redisctl reaches that server, so the hook's port, TLS or password is wrong.
    if (message.starts_with("waiting for the server"))
        heal += "\nthen, because the hook cannot reach its server, deploy new values from: " + out.command("harden");
    if (message.starts_with("waiting for Service") && has_outdated_service_port(state))
        heal += "\nthen, because the Service's port has changed, deploy new values from: " + out.command("harden");
    const bool ends_by_itself = message.starts_with("waiting: ") && !contains("; run: ");
    for (Finding& finding : state.findings) {
        if (finding.code == "NO_MASTER")
            finding.message += fmt::format("; the start hook of {} reports: {}", selected->name,
                                           printable(message.substr(0, message.find("; run: "))));
        if (ends_by_itself || !finding.hint.starts_with(start_hook_advice)) continue;
        finding.hint = heal;
        finding.hint_command = "heal";
    }
}

void add_hooks_without_flags(InstanceState& state) {
    if (std::ranges::count(state.findings, "HARDENING_INCOMPLETE", &Finding::code) > 0) return;
    Findings out(state);
    find_hooks_without_flags(out, state);
    add_findings(state, out);
}

void add_failed_helm_release(InstanceState& state, const std::set<std::string>& failed) {
    if (std::ranges::count(state.findings, "HARDENING_INCOMPLETE", &Finding::code) > 0) return;
    const std::string release = kube::label(state.pods.front()->meta, "app.kubernetes.io/instance");
    if (!failed.contains(state.ns + "/" + release)) return;
    Findings out(state);
    add_incomplete_hardening(out, Severity::warning,
                             fmt::format("the last upgrade or rollback of Helm release {} has failed, so the next "
                                         "upgrade may start from values without harden.yaml, and undo a failover",
                                         release),
                             "deploy harden.yaml again: " + hardening_upgrade(state));
    add_findings(state, out);
}

void find_about_hardening(Findings& out, const InstanceState& state) {
    if (const std::optional<model::PodHook> hook = model::first_start_hook(state)) {
        find_hooks_without_flags(out, state);
        find_about_hooked_pods(out, state);
        find_name_dependent_hooks(out, state);
        find_about_master_service(out, state, *hook);
        return find_about_headless_service(out, state, *hook);
    }
    find_prepared_services(out, state);
}

Hint hardening_upgrade(const InstanceState& state) {
    const std::string release = kube::label(state.pods.front()->meta, "app.kubernetes.io/instance");
    const Hint upgrade = Hint::helm("upgrade", release, "CHART", "--version", "VERSION", "-n", state.ns,
                                    "--reuse-values", "-f", "harden.yaml");
    // Helm 4 applies server-side. It then fails on the files that a failover has patched, but still replaces the pods.
    const auto is_applied_by_helm = [](const kube::Service& service) {
        return service.has_applied_selector && std::ranges::count(service.meta.field_managers, "helm") > 0;
    };
    const bool would_conflict =
        !patched_scripts(state).empty() && std::ranges::any_of(state.services, is_applied_by_helm);
    return would_conflict ? upgrade.with("--force-conflicts") : upgrade;
}

std::optional<Hint> scale_for_self_fence(const InstanceState& state) {
    if (std::ssize(state.nodes) + state.missing_pods >= 3) return std::nullopt;
    // `scale replicas` counts the pods of one StatefulSet, and Bitnami's initial master has its own.
    return Findings(state).command("scale replicas", state.traits().home == model::Home::master_component ? 2 : 3);
}

}  // namespace redisctl::rules
