#include "attachment/restarted_master.h"

#include "attachment/known_gaps.h"
#include "attachment/master_data.h"
#include "attachment/master_tracking.h"
#include "attachment/recorded_positions.h"
#include "redis/history.h"
#include "redis/keyspace.h"

#include <algorithm>

namespace redisctl::guard {

const NodeState* restarted_master(const model::GuardRecord& record, const InstanceState& state) {
    const NodeState* node = state.node(record.master);
    const bool has_restarted = node != nullptr && node->view && node->view->run_id != record.master_run_id;
    return has_restarted && has_only_own_files(*node) ? node : nullptr;
}

bool has_complete_files(const model::GuardRecord& record, const NodeState& master) {
    const model::MasterData* data = data_of_master(record);
    if (data == nullptr) return aof_size_of(*master.view) && redis::key_count(*master.view) > 0;
    return redis::contains(recorded_position(record, master), last_seen_position(*data));
}

bool is_newer_than_files(const model::GuardRecord& record, const NodeState& node, const NodeState& master) {
    const redis::Position own = recorded_position(record, master), other = recorded_position(record, node);
    // Without an upper bound, the files may have everything that a lagging node lacks.
    const bool has_gap = has_known_gap(record, node);
    if (has_gap && !own.at_most && own.is_of_files()) return false;
    if (redis::is_further(other, own)) return true;

    // The files may be from an earlier history than the one that the guard last saw, which this node has.
    if (other.replid != record.written_replid || other.is_empty || !redis::compare(own, other).replid.empty())
        return false;
    if (own.is_of_files())
        return !has_complete_files(record, master) && !std::ranges::contains(own.known_replids, other.replid);
    return has_loaded_older_rdb(record, master) && (!has_gap || other.at_least > own.at_least);
}

bool has_restarted_with_best_data(const model::GuardRecord& record, const InstanceState& state) {
    const NodeState* master = restarted_master(record, state);
    if (master == nullptr || record.written_replid.empty()) return false;
    if (!aof_size_of(*master->view) && !has_complete_files(record, *master)) return false;
    // Another node may have accepted writes since the last poll.
    if (const std::string routed = routed_node(state); !routed.empty() && routed != master->name) return false;
    return std::ranges::none_of(state.nodes, [&](const NodeState& node) {
        if (&node == master || !node.view) return false;
        return node.view->loading == true ? !has_complete_files(record, *master)
                                          : is_newer_than_files(record, node, *master);
    });
}

}  // namespace redisctl::guard
