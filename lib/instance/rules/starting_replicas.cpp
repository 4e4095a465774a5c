#include "rules/starting_replicas.h"

#include "model/addresses.h"
#include "model/system_traits.h"

namespace redisctl::rules {

bool awaits_operator(const InstanceState& state, const NodeState& node) {
    constexpr int64_t three_passes_seconds = 90;
    if (!state.traits().has_operator() || state.only_master() == nullptr || !node.is_replica()) return false;
    const bool follows_itself = node.master_node == node.name && model::is_loopback(node.view->master_host);
    return follows_itself && node.view->uptime_seconds.value_or(three_passes_seconds) < three_passes_seconds;
}

}  // namespace redisctl::rules
