// What the guard's record adds to the positions of the nodes' data. Pure.
//
// An AOF has no replication offset. But it grows by at most as many bytes as the replication stream, so its size at the
// last poll and its size now give a lower bound.
#pragma once

#include "model/guard_record.h"
#include "model/instance_state.h"
#include "redis/history.h"

namespace redisctl::guard {

// For a restarted master, that of the files which it has loaded, without its later writes. The node must have a view.
redis::Position recorded_position(const model::GuardRecord& record, const NodeState& node);

// Where the master was at the last poll that showed a write.
redis::Position last_seen_position(const model::MasterData& data);

}  // namespace redisctl::guard
