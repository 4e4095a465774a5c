#include "rules/sync_hint.h"

#include "model/lag.h"

#include <algorithm>

namespace redisctl::rules {

namespace {

bool is_listed_as_replica(const InstanceState& state, const NodeState& node) {
    return std::ranges::any_of(state.sentinels, [&](const SentinelState& sentinel) {
        const bool is_on_master = sentinel.master && sentinel.master_node == state.masters.expected;
        if (!is_on_master || !sentinel.master->memory) return false;
        return std::ranges::count(sentinel.master->memory->replicas, node.view->run_id, &redis::Remembered::id) > 0;
    });
}

}  // namespace

std::vector<std::string> own_masters(const InstanceState& state) {
    std::vector<std::string> masters = state.masters.claimed;
    const redis::NodeView* expected = state.view_of(state.masters.expected);
    if (expected == nullptr) return masters;
    std::erase_if(masters, [&](const std::string& name) {
        const NodeState& node = *state.node(name);
        if (name == state.masters.expected || !node.pod.empty()) return false;
        return !model::related_histories(*node.view, *expected) && !is_listed_as_replica(state, node);
    });
    return masters;
}

Hint sync_hint(const Findings& out, const InstanceState& state) {
    return out.command(own_masters(state).size() > 1 ? "heal" : "sentinel sync");
}

}  // namespace redisctl::rules
