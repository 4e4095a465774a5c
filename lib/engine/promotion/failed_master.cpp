#include "promotion/failed_master.h"

#include "model/masters.h"
#include "model/surviving_data.h"

#include <algorithm>

namespace redisctl::failover {

void find_failed_master(InstanceState& state, const SwitchOptions& options) {
    find_lost_master(state);
    // A guard has recorded the master. The replicas that it has detached no longer show which node that was.
    const bool is_named_by_guard = options.emergency_only && !options.failed.empty();
    const bool is_open = !state.has_master() && state.node(state.masters.current) == nullptr;
    const redis::NodeView* failed = state.view_of(options.failed);
    if (is_named_by_guard && is_open && (failed == nullptr || failed->loading == true))
        state.masters.current = options.failed;
    if (!state.masters.current.empty()) return;
    if (const NodeState* emptied = model::find_emptied_master(state).master) {
        state.masters.current = emptied->name;
        return;
    }
    if (state.has_master()) return;
    state.masters.current = model::find_silent_master(state);
    // The same for the user, who runs the command from the guard's alarm after the master's pod has gone.
    const auto is_detached = [](const NodeState& node) { return node.is_replica() && redis::is_parked(*node.view); };
    const bool names_missing_pod = state.missing_pods > 0 && state.node(options.failed) == nullptr;
    if (state.masters.current.empty() && names_missing_pod && std::ranges::any_of(state.nodes, is_detached))
        state.masters.current = options.failed;
    if (state.masters.current.empty() || options.failed.empty() || state.view_of(options.failed) != nullptr) return;
    // Neither equal offsets in a chain nor detached replicas show which of several silent nodes was the master.
    const auto is_followed = [&](const std::string& node) {
        return std::ranges::count(state.nodes, node, &NodeState::master_node) > 0;
    };
    const bool is_guess = state.node(state.masters.current) != nullptr && !is_followed(state.masters.current);
    if (is_followed(options.failed) || (is_guess && state.node(options.failed) != nullptr))
        state.masters.current = options.failed;
}

}  // namespace redisctl::failover
