#include "rules/crash_findings.h"

#include "fleet/process.h"
#include "model/home.h"
#include "redis/fatal_log.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

// Without a responding node, no other rule can see that the master is gone.
bool has_lost_probed_pod(const InstanceState& state) {
    const auto responds = [](const NodeState& node) { return node.view.has_value(); };
    return state.traits().home == model::Home::master_component &&
           model::initial_master_pod(state, state.system).empty() && std::ranges::none_of(state.nodes, responds);
}

const kube::ContainerStatus* container_status(const kube::Pod& pod, const fleet::Node& node) {
    const auto status = std::ranges::find(pod.statuses, fleet::container_of(pod, node), &kube::ContainerStatus::name);
    return status == pod.statuses.end() ? nullptr : &*status;
}

}  // namespace

bool is_crashing(const InstanceState& state, const fleet::Node& node) {
    const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
    if (pod == nullptr || node.terminating || pod->phase != "Running") return false;
    const kube::ContainerStatus* status = container_status(*pod, node);
    if (status == nullptr || status->ready) return false;
    const bool has_exited = !status->running && status->waiting_reason.empty();
    return status->restarts > 0 || has_exited || status->waiting_reason == "CrashLoopBackOff";
}

bool may_have_crashed_again(const InstanceState& state, const NodeState& node) {
    const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
    if (pod == nullptr || node.view) return false;
    const kube::ContainerStatus* status = container_status(*pod, node);
    return status != nullptr && status->ready && status->restarts > 0;
}

void advise_about_crash_loop(InstanceState& state, const fleet::Node& node, std::span<const std::string> log) {
    if (!is_crashing(state, node)) return;
    const Findings hints(state);
    for (Finding& finding : state.findings) {
        const bool is_about_outage = finding.code == "NODE_NOT_RUNNING" || finding.code == "NODE_UNREACHABLE";
        if (finding.node != node.name || !is_about_outage || finding.hint_command == "rebuild") continue;
        if (redis::find_fatal_line(log).damage != redis::DamagedFile::none) {
            finding.hint = hints.command("rebuild", node.name);
            finding.hint_command = "rebuild";
        } else if (has_lost_probed_pod(state) && finding.hint_command != "failover") {
            finding.hint = fmt::format("if its liveness probe fails because the master's pod is missing: {}\n{}",
                                       hints.command("failover", "--accept-data-loss"), finding.hint);
            finding.hint_command = "failover";
        }
    }
}

}  // namespace redisctl::rules
