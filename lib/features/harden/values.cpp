#include "harden/values.h"

#include "base/hint.h"
#include "harden/self_fence.h"
#include "model/hook_scripts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace redisctl::harden {

namespace {

using Flags = std::vector<std::string>;

std::string replaced(std::string text, std::string_view from, std::string_view to) {
    for (size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size()))
        text.replace(at, from.size(), to);
    return text;
}

// Removes each earlier flag of that name, so that printing the values again gives the same values, or current ones.
void set_flag(Flags& flags, const Flags& flag) {
    const auto is_name = [](const std::string& word) { return word.starts_with("--"); };
    while (std::ranges::count(flags, flag.front()) > 0) {
        const auto name = std::ranges::find(flags, flag.front());
        flags.erase(name, std::find_if(name + 1, flags.end(), is_name));
    }
    flags.insert(flags.end(), flag.begin(), flag.end());
}

// A guard starts to wait for the self-fence only when the replicas have missed a ping, by default after 12 s.
Flags with_frequent_pings(Flags flags) {
    const std::string flag = "--repl-ping-replica-period";
    if (std::ranges::count(flags, flag) == 0) flags.insert(flags.end(), {flag, "1"});
    return flags;
}

Flags server_flags(const Release& release, const Workload& workload, bool self_fence) {
    Flags flags = self_fence ? with_frequent_pings(with_self_fence(workload.flags)) : workload.flags;
    // A TLS server that connects to itself blocks while it waits for its own reply (redis src/replication.c,
    // receiveSynchronousResponse). So it starts with a closed port, and the hook attaches it.
    const std::string service_port = release.hook.setting("service_port");
    std::string port = release.has_tls ? "1" : service_port;
    // Bitnami's start script passes its flags through Bash, so they can follow a later change of TLS.
    const bool follows_tls = !workload.tls_variable.empty();
    const std::string has_tls = fmt::format("${{{}:-no}}", workload.tls_variable);
    if (follows_tls) port = fmt::format("$([ {} = yes ] && echo 1 || echo {})", has_tls, service_port);
    // Of two such flags, Redis obeys the last.
    set_flag(flags, {"--replicaof", release.hook.setting("service"), port});
    // A relative path is in the data directory, wherever that is.
    const bool follows_directory = !workload.config_files.empty();
    set_flag(flags, {"--pidfile", follows_directory ? "redisctl.pid" : release.data_directory + "/redisctl.pid"});
    // Bitnami's charts set it only for their replicas.
    if (release.chart == Chart::bitnami && (follows_tls || release.has_tls))
        set_flag(flags, {"--tls-replication", follows_tls ? has_tls : "yes"});
    return flags;
}

// A preStop hook that is not a command cannot be chained. It stays, and the guard then uses a budget.
void add_stop_hook(Json& lifecycle, const Release& release, const Workload& workload) {
    const Flags present = lifecycle.value(Json::json_pointer("/preStop/exec/command"), Flags());
    if (lifecycle.contains("preStop") && present.empty()) return;
    const std::optional<model::PodHook> installed = model::parse_hook(present, model::stop_hook_name);
    model::PodHook hook{.version = model::stop_hook_version};
    hook.user_command = installed ? installed->user_command : present;
    for (const char* name : {"service", "service_port", "port", "dir", "password_variable", "cli_options"})
        if (release.hook.settings.contains(name)) hook.settings[name] = release.hook.setting(name);
    if (!workload.config_files.empty()) hook.settings["config"] = workload.config_files;
    // If no switch happens, the server needs the other half to save its data.
    hook.settings["timeout"] = std::to_string(workload.grace_seconds / 2);
    lifecycle["preStop"] = {
        {"exec", {{"command", hook.command(model::stop_hook_script().text, model::stop_hook_name)}}}};
}

// The hook delays readiness by making PING fail, which must not get the container restarted. Bitnami's liveness script
// accepts that reply.
bool tolerates_failing_ping(const Json& container) {
    return std::ranges::all_of(std::array{"livenessProbe", "startupProbe"}, [&](const char* name) {
        const Json probe = container.value(name, Json::object());
        return probe.empty() || probe.contains("tcpSocket") ||
               probe.dump().find("/health/ping_liveness_local") != std::string::npos;
    });
}

// The chart's probe for a server without a password passes on an error reply.
void add_strict_readiness(Json& values, const Json& container) {
    const Json::json_pointer command("/readinessProbe/exec/command");
    const Flags lenient{"redis-cli", "ping"}, strict{"redis-cli", "-e", "ping"};
    const Flags present = container.value(command, Flags());
    if (present == lenient || present == strict) values[command] = strict;
}

Result<Json> lifecycle_of(const Release& release, const Workload& workload) {
    Json lifecycle = workload.container.value("lifecycle", Json::object());
    const Flags present = lifecycle.value(Json::json_pointer("/postStart/exec/command"), Flags());
    if (lifecycle.contains("postStart") && present.empty())
        return fail(Error{ErrorCode::refused, fmt::format("StatefulSet {} cannot be hardened", workload.name),
                          "a container has only one postStart hook, and the present one is not a command, so the "
                          "start hook cannot run it",
                          "change that hook to an exec command, or keep this running: " + Hint("guard"),
                          "NOT_SUITABLE"});
    const std::optional<model::PodHook> installed = model::parse_hook(present, model::start_hook_name);
    model::PodHook hook = release.hook;
    hook.settings["ready"] = tolerates_failing_ping(workload.container) ? "synced" : "running";
    if (!workload.config_files.empty()) hook.settings["config"] = workload.config_files;
    if (release.ignores_selectors) hook.settings[model::deployed_by_setting] = model::argo_cd_route;
    hook.user_command = installed ? installed->user_command : present;
    lifecycle["postStart"] = {
        {"exec", {{"command", hook.command(model::start_hook_script().text, model::start_hook_name)}}}};
    add_stop_hook(lifecycle, release, workload);
    // With sorted keys, as Kubernetes returns them, so that printing the values again gives the same file.
    return Json(nlohmann::json(lifecycle));
}

// Calls `change` for each string in the tree.
template <class Change>
void change_strings(Json& json, const Change& change) {
    if (json.is_string()) json = change(json.get<std::string>());
    if (!json.is_structured()) return;
    for (Json& element : json) change_strings(element, change);
}

// Bitnami's charts render hooks and probes as templates.
Json escaped_for_template(Json json) {
    change_strings(json, [](std::string text) { return replaced(std::move(text), "{{", "{{`{{`}}"); });
    return json;
}

// The kubelet updates the chart's scripts under a running pod. After a change of TLS they fail there, and a pod that is
// not Ready keeps its StatefulSet from creating the master's pod. So each pod runs its own copy, if it can make one.
std::string with_own_script_copy(std::string command) {
    constexpr std::string_view directory = "/health/";
    const size_t blank = command.find(' ');
    const std::string path = command.substr(0, blank);
    if (!path.starts_with(directory) || !path.ends_with("_local.sh") || blank == std::string::npos) return command;
    return fmt::format("cp -n {} /tmp || true; PATH=$PATH:/tmp:/health {}", path, command.substr(directory.size()));
}

// The chart's probes of a replica also ping the initial master.
void add_local_probes(Json& values, const Json& container) {
    for (const auto& [field, key] :
         {std::pair{"livenessProbe", "customLivenessProbe"}, std::pair{"readinessProbe", "customReadinessProbe"}}) {
        if (!container.contains(field)) continue;
        Json probe = container[field];
        change_strings(probe, [](std::string text) {
            text = replaced(std::move(text), "_local_and_master.sh", "_local.sh");
            return with_own_script_copy(replaced(std::move(text), "_local_and_primary.sh", "_local.sh"));
        });
        values[key] = escaped_for_template(std::move(probe));
    }
}

// Helm creates a hook once, and no upgrade changes it. Argo CD would recreate a Helm hook at each sync, but prefers its
// own annotation.
void leave_services_alone(Json& values, const Release& release) {
    if (release.ignores_selectors) return;
    values["service"]["annotations"] = {{"helm.sh/hook", "pre-install"},
                                        {"argocd.argoproj.io/hook", "Skip"},
                                        {"kustomize.toolkit.fluxcd.io/ssa", "IfNotPresent"}};
}

}  // namespace

Result<Json> helm_values(const Release& release, bool self_fence) {
    Json values = Json::object();
    for (const Workload& workload : release.workloads) {
        TRY_ASSIGN(Json lifecycle, lifecycle_of(release, workload));
        const Flags flags = server_flags(release, workload, self_fence);
        if (release.chart == Chart::sb) {
            leave_services_alone(values, release);
            add_strict_readiness(values, workload.container);
            values["redis"]["args"] = flags;
            values["lifecycle"] = std::move(lifecycle);
            continue;
        }
        Json& part = values[workload.values_key];
        if (workload.values_key == "replica")
            add_local_probes(part, workload.container);
        else
            leave_services_alone(part, release);
        // The new pod has the start hook, so the partition of a failover must not keep it out.
        if (workload.is_held_back) part["updateStrategy"]["rollingUpdate"]["partition"] = 0;
        part["extraFlags"] = flags;
        part["lifecycleHooks"] = escaped_for_template(std::move(lifecycle));
    }
    return values;
}

Json kustomization(const Release& release) {
    const Json operations = Json::array({{{"op", "remove"}, {"path", "/spec/selector"}},
                                         {{"op", "add"}, {"path", "/spec/publishNotReadyAddresses"}, {"value", true}}});
    Json patches = Json::array();
    for (const std::string& service : release.master_services)
        patches.push_back({{"target", {{"kind", "Service"}, {"name", service}}}, {"patch", operations.dump()}});
    return {{"apiVersion", "kustomize.config.k8s.io/v1beta1"},
            {"kind", "Kustomization"},
            {"resources", Json::array({"rendered.yaml"})},
            {"patches", std::move(patches)}};
}

}  // namespace redisctl::harden
