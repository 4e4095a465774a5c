#include "rules/pod_causes.h"

#include "base/text.h"
#include "fleet/process.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

bool was_oom_killed(const kube::ContainerStatus& status) {
    return status.ended_by == "OOMKilled";
}

// Without a readiness probe, a container is ready as soon as it starts.
bool is_serving(const InstanceState& state, const std::string& name) {
    if (const SentinelState* sentinel = state.sentinel(name)) return sentinel->view.has_value();
    const redis::NodeView* view = state.view_of(name);
    return view != nullptr && view->loading != true && !view->is_resyncing;
}

}  // namespace

const kube::ContainerStatus* oom_killed_container(const InstanceState& state, const fleet::Node& node) {
    const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
    if (pod == nullptr || node.worker.has_failed() || std::ranges::none_of(pod->statuses, was_oom_killed))
        return nullptr;
    for (const fleet::Process& process : fleet::processes(*pod)) {
        const auto status = std::ranges::find(pod->statuses, process.container->name, &kube::ContainerStatus::name);
        if (process.kind != node.kind || status == pod->statuses.end() || !was_oom_killed(*status)) continue;
        if (!status->ready || !is_serving(state, node.name)) return &*status;
    }
    return nullptr;
}

std::string kubernetes_cause(const InstanceState& state, const fleet::Node& node) {
    if (oom_killed_container(state, node) != nullptr) return fmt::format("pod {} was OOMKilled", node.pod);
    const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
    if (pod == nullptr) return {};
    if (std::ranges::any_of(pod->statuses, kube::cannot_pull_image))
        return fmt::format("pod {} cannot pull its image", node.pod);
    if (pod->start.unscheduled.empty()) return {};
    return fmt::format("pod {} is not scheduled ({})", node.pod, printable(pod->start.unscheduled));
}

void find_oom_kills(Findings& out, const InstanceState& state) {
    for (const ProcessState* process : state.processes()) {
        const kube::ContainerStatus* container = oom_killed_container(state, *process);
        if (container == nullptr) continue;
        out.add(Severity::warning, "OOM_KILLED", process->name,
                fmt::format("container {} of {} was OOMKilled, and does not serve clients yet ({} so far)",
                            container->name, process->pod, counted(container->restarts, "restart")),
                "raise its memory limit, and keep maxmemory well below it; to see the limit: " +
                    out.kubectl("describe pod", process->pod));
    }
}

}  // namespace redisctl::rules
