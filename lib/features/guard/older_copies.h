// The guard saves every dataset whose history it cannot compare. Its record may prove that one is only an older copy of
// the master's data. Pure.
#pragma once

#include "model/guard_record.h"
#include "model/instance_state.h"

namespace redisctl::guard {

// All arguments are from before the repair that makes or keeps `kept` the master. The node must have accepted no write
// of its own.
bool has_only_older_copy(const model::GuardRecord& record, const NodeState& node, const NodeState& kept);

}  // namespace redisctl::guard
