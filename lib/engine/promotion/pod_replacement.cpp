#include "promotion/pod_replacement.h"

#include "changes/plan/steps.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

// A failover keeps their connections, so they lose no message.
bool has_subscribers(const NodeState& node) {
    return node.counter("pubsub_channels").value_or(0) + node.counter("pubsub_patterns").value_or(0) +
               node.counter("pubsubshard_channels").value_or(0) >
           0;
}

// A new pod may find no place, because its volume can tie it to that Kubernetes node.
bool is_on_cordoned_node(const InstanceState& state, const NodeState& node) {
    const auto found = state.kubernetes->k8s_nodes.find(node.k8s_node);
    return found != state.kubernetes->k8s_nodes.end() && found->second && found->second->unschedulable;
}

}  // namespace

bool is_harmless_to_replace(const InstanceState& state, const NodeState& node, const NodeState& master) {
    // An outdated pod would get a template that nobody has asked redisctl to roll out.
    if (!node.view || node.view->save_failed || node.outdated || node.terminating) return false;
    const auto stays_linked = [&](const NodeState& other) {
        return &other != &node && &other != &master && (other.is_connected_replica() || other.is_master());
    };
    const int64_t required_replicas = master.number("min-replicas-to-write").value_or(0);
    return std::ranges::count_if(state.nodes, stays_linked) >= required_replicas && !has_subscribers(node) &&
           !is_on_cordoned_node(state, node);
}

changes::Step& add_replacement_wait(changes::Plan& plan, const NodeState& node, const std::string& master) {
    changes::Step& step =
        add_step(plan, "await-initial-master", fmt::format("Wait until the new pod {} is in sync.", node.pod),
                 node.name, changes::Wait{});
    step.after = {changes::PodReplaced{node.pod, node.uid, master}};
    step.timeout_ms = 180'000;
    return step;
}

}  // namespace redisctl::failover
