#include "guard/older_copies.h"

#include "attachment/known_gaps.h"
#include "attachment/recorded_positions.h"
#include "model/surviving_data.h"
#include "redis/history.h"

namespace redisctl::guard {

namespace {

// The master has crashed before it saved an RDB of its own history, and a replica has that history.
bool has_rdb_from_before_its_promotion(const model::GuardRecord& record, const NodeState& node, const NodeState& kept) {
    if (!node.is_replica() || !has_loaded_older_rdb(record, node)) return false;
    const bool has_last_history = kept.view->replid == record.written_replid;
    return has_last_history && model::has_replication_history(*node.view) && node.view->replid != record.written_replid;
}

}  // namespace

bool has_only_older_copy(const model::GuardRecord& record, const NodeState& node, const NodeState& kept) {
    if (!kept.view || node.view->read_only == false) return false;
    const auto entry = record.nodes.find(node.name);
    if (entry != record.nodes.end() && entry->second.has_older_copy) return true;
    return has_rdb_from_before_its_promotion(record, node, kept) ||
           redis::contains(recorded_position(record, kept), recorded_position(record, node));
}

}  // namespace redisctl::guard
