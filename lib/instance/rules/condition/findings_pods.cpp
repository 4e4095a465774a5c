#include "base/text.h"
#include "fleet/process.h"
#include "model/instance_state.h"
#include "rules/condition/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

// The sidecar in Bitnami's chart that maintains the isMaster label.
constexpr std::string_view labeller = "kubectl-shared";

// Reports a node whose data survives a restart of its process, but not the deletion of its pod.
void about_volume(Findings& out, const InstanceState& state, size_t i, const kube::PodCondition& pod) {
    const std::string* folder = state.nodes[i].find_setting("dir");
    if (folder == nullptr || model::persists(state.nodes[i]) != true) return;
    std::string best, kind = "the container's file system";
    for (const kube::ContainerCondition& container : pod.containers)
        for (const auto& [path, volume] : container.mounts) {
            const bool holds = *folder == path || folder->starts_with(path == "/" ? path : path + "/");
            const auto found = pod.volumes.find(volume);
            if (!holds || path.size() < best.size() || found == pod.volumes.end()) continue;
            best = path;
            kind = found->second;
        }
    if (kind != "emptyDir" && !best.empty()) return;
    out.add(
        Severity::warning, "DATA_WITHOUT_VOLUME", state.nodes[i].name,
        fmt::format("{} saves to {}, which is not on a PersistentVolume ({}): its data is lost when the pod is deleted",
                    state.nodes[i].name, printable(*folder), kind),
        fmt::format("mount a PersistentVolumeClaim at {}, for example with the chart's persistence values; for a "
                    "cache, turn persistence off",
                    printable(*folder)));
}

void about_pod(Findings& out, const InstanceState& state, const std::string& pod_name,
               const Result<kube::PodCondition>& pod) {
    if (!pod) {
        out.add(Severity::info, "CONDITION_UNKNOWN", pod_name,
                fmt::format("pod {} could not be read ({}), so it was not checked", pod_name, pod.error().message),
                pod.error().hint);
        return;
    }
    for (const kube::ContainerCondition& container : pod->containers) {
        if (container.restarts == 0) continue;
        const bool killed = container.ended_by == "OOMKilled";
        out.add(killed ? Severity::warning : Severity::info, killed ? "OOM_KILLED" : "CONTAINER_RESTARTED", pod_name,
                fmt::format("container {} of {} was restarted {}{}", container.name, pod_name,
                            counted(container.restarts, "time"),
                            container.ended_by.empty()
                                ? ""
                                : "; the last reason was " + container.ended_by +
                                      (container.ended_at.empty() ? "" : " at " + container.ended_at)),
                fleet::log_command(state.ns, pod_name, container.name, fleet::ContainerRun::previous));
    }
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (state.nodes[i].pod == pod_name && state.nodes[i].view) about_volume(out, state, i, *pod);
}

void about_start(Findings& out, const kube::Pod& pod) {
    const std::string& name = pod.meta.name;
    if (!pod.start.unscheduled.empty())
        out.add(Severity::critical, "POD_NOT_SCHEDULED", name,
                fmt::format("pod {} is not scheduled: {}", name, printable(pod.start.unscheduled)),
                out.kubectl("describe pod", name));
    for (const kube::PodStart::Init& one : pod.start.init) {
        if (!one.failed() || pod.phase != "Pending") continue;
        out.add(Severity::critical, "INIT_CONTAINER_FAILED", name,
                fmt::format("init container {} of {} failed{}{}, so the remaining containers cannot start", one.name,
                            name, one.stuck() ? " (" + printable(one.waiting) + ")" : "",
                            one.exit_code ? fmt::format(", exit code {}", *one.exit_code) : ""),
                fleet::log_command(pod.meta.ns, name, one.name));
    }
}

// Sidecars: the containers other than Redis and Sentinel.
void about_sidecars(Findings& out, const kube::Pod& pod) {
    if (pod.phase != "Running") return;
    const std::vector<fleet::Process> processes = fleet::processes(pod);
    for (const kube::ContainerStatus& status : pod.statuses) {
        const bool is_server =
            std::ranges::count(processes, status.name, [](auto& one) { return one.container->name; }) > 0;
        if (is_server || status.running) continue;
        out.add(Severity::warning, "SIDECAR_NOT_RUNNING", pod.meta.name,
                fmt::format(
                    "container {} of {} is not running{}{}", status.name, pod.meta.name,
                    status.waiting_reason.empty() ? "" : " (" + status.waiting_reason + ")",
                    status.name == labeller
                        ? ": this container sets the role labels, so they are no longer updated when the master changes"
                        : ""),
                out.kubectl("describe pod", pod.meta.name));
    }
}

void about_policies(Findings& out, const InstanceState& state, const Surroundings& around) {
    if (!around.policies) {
        if (around.policies.error().code == ErrorCode::not_found) return;
        out.add(Severity::info, "CONDITION_UNKNOWN", "",
                fmt::format("NetworkPolicies could not be read ({}), so they were not checked",
                            around.policies.error().message),
                around.policies.error().hint);
        return;
    }
    const std::optional<size_t> master = state.index_of(state.masters.current);
    if (!master) return;
    const kube::Pod* to = kube::pod_named(state.pods, state.nodes[*master].pod);
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const kube::Pod* from = kube::pod_named(state.pods, state.nodes[i].pod);
        if (i == *master || to == nullptr || from == nullptr || from == to) continue;
        const kube::Verdict verdict = kube::reach(*around.policies, *from, *to, state.nodes[*master].address.port);
        if (verdict.reach == kube::Reach::denied)
            out.add(Severity::warning, "POLICY_FORBIDS_LINK", state.nodes[i].name,
                    fmt::format("NetworkPolicy {} blocks connections from {} to {}; if the network enforces it, "
                                "the link cannot come up",
                                fmt::join(verdict.by, ", "), state.nodes[i].name, state.nodes[*master].name),
                    out.kubectl("describe networkpolicy", verdict.by.front()));
    }
}

}  // namespace

void find_about_pods(Findings& out, const InstanceState& state, const Surroundings& surroundings) {
    for (const auto& [name, pod] : surroundings.pods) about_pod(out, state, name, pod);
    for (const kube::Pod* pod : state.pods) {
        about_start(out, *pod);
        about_sidecars(out, *pod);
    }
    about_policies(out, state, surroundings);
}

}  // namespace redisctl::rules
