#include "session/jump_pods.h"

#include "session/node_container.h"
#include "session/views.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace redisctl {

namespace {

bool has_no_tunnel(const fleet::Outcome& outcome) {
    return !outcome.replies && outcome.replies.error().in_tunnel;
}

// The nodes that have responded through their own kubelet.
class ForwardedNodes {
  public:
    ForwardedNodes(const std::vector<CalledNode>& nodes, const std::vector<fleet::Outcome>& outcomes) {
        for (size_t i = 0; i < nodes.size(); i++) {
            const auto [instance, node] = nodes[i];
            if (!outcomes[i].replies || node->jump || pod_of(*instance, *node) == nullptr) continue;
            by_instance_[instance].push_back(node);
            workers_.insert(node->k8s_node);
        }
    }

    // If no port-forward works, the fault is not that of one worker.
    bool single_out(const std::string& worker) const { return !workers_.empty() && !workers_.contains(worker); }

    std::optional<fleet::JumpPod> jump_pod_for(const CalledNode& called) const {
        const auto found = by_instance_.find(called.instance);
        if (found == by_instance_.end()) return std::nullopt;
        // A NetworkPolicy is most likely to admit a process of the same kind.
        const auto suitability = [&](const fleet::Node* node) {
            return std::tuple(node->kind == called.node->kind, !node->terminating,
                              pod_of(*called.instance, *node)->ready);
        };
        const fleet::Node& best = **std::ranges::max_element(found->second, {}, suitability);
        return fleet::JumpPod{best.pod, container_of(*pod_of(*called.instance, best), best)};
    }

  private:
    std::map<const fleet::Instance*, std::vector<const fleet::Node*>> by_instance_;
    std::set<std::string> workers_;
};

void add_jump_failure(Error& error, const fleet::JumpPod& jump, const Error& failure) {
    if (!error.cause.empty()) error.cause += "; ";
    error.cause += fmt::format("it could not be tried from pod {}: {}", jump.pod, failure.message);
    if (failure.code != ErrorCode::forbidden && !failure.cause.empty()) error.cause += ": " + failure.cause;
}

// On a direct route, a kubelet counts as unreachable only together with its pod.
void forget_ended_partition(fleet::Dialer& dialer, fleet::Node& node, const fleet::Outcome& outcome) {
    if (!node.worker.is_kubelet_unreachable || dialer.forwards(node) || node.not_running) return;
    if (!outcome.replies && !fleet::is_refused(outcome.replies.error())) return;
    node.worker.is_kubelet_unreachable = false;
    dialer.forget_unreachable_kubelet(node);
}

}  // namespace

// The API server reports "error dialing backend" for a stream, and Go's "dial tcp" for a log.
bool is_kubelet_failure(const Error& error) {
    return error.code == ErrorCode::timeout || error.cause.find("dial") != std::string::npos;
}

std::vector<fleet::Outcome> ask_around_kubelets(Context& context, const std::vector<CalledNode>& nodes,
                                                const std::vector<fleet::Call>& calls) {
    fleet::Dialer& dialer = context.dialer();
    for (const CalledNode& called : nodes) dialer.recall_unreachable_kubelet(*called.node);
    std::vector<fleet::Outcome> outcomes = ask_with_retry(context, calls);
    for (size_t i = 0; i < nodes.size(); i++) forget_ended_partition(dialer, *nodes[i].node, outcomes[i]);
    if (std::ranges::none_of(outcomes, has_no_tunnel)) return outcomes;

    const ForwardedNodes forwarded(nodes, outcomes);
    std::vector<size_t> repeated;
    std::vector<fleet::Call> through_jump;
    for (size_t i = 0; i < nodes.size(); i++) {
        fleet::Node& node = *nodes[i].node;
        if (!has_no_tunnel(outcomes[i])) continue;
        if (is_kubelet_failure(outcomes[i].replies.error()) && forwarded.single_out(node.k8s_node))
            node.worker.is_kubelet_unreachable = true;
        if (!node.worker.has_failed() || !dialer.may_jump()) continue;
        dialer.forget_unreachable_kubelet(node);
        node.jump = forwarded.jump_pod_for(nodes[i]);
        if (!node.jump) continue;
        repeated.push_back(i);
        through_jump.push_back(calls[i]);
    }
    if (repeated.empty()) return outcomes;

    std::vector<fleet::Outcome> later = ask_with_retry(context, through_jump);
    for (size_t i = 0; i < later.size(); i++) {
        fleet::Node& node = *nodes[repeated[i]].node;
        fleet::Outcome& outcome = outcomes[repeated[i]];
        if (has_no_tunnel(later[i])) {
            add_jump_failure(outcome.replies.error(), *node.jump, later[i].replies.error());
            node.jump.reset();
        } else {
            outcome = std::move(later[i]);
            dialer.remember_unreachable_kubelet(node);
        }
    }
    return outcomes;
}

}  // namespace redisctl
