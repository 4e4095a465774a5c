// Compares the files that the recorded master has loaded after a restart with the other nodes' data. Pure.
#pragma once

#include "model/guard_record.h"
#include "model/instance_state.h"

namespace redisctl::guard {

// The recorded master, if it is a new process that has loaded its files and has not resynced; otherwise nullptr.
const NodeState* restarted_master(const model::GuardRecord& record, const InstanceState& state);

// Whether its files have every write that a poll has seen. `master` is a restarted_master().
bool has_complete_files(const model::GuardRecord& record, const NodeState& master);

// Whether the node's data should replace those files.
bool is_newer_than_files(const model::GuardRecord& record, const NodeState& node, const NodeState& master);

// Whether the master has restarted with an AOF or a complete RDB, and no node that responds has newer data.
bool has_restarted_with_best_data(const model::GuardRecord& record, const InstanceState& state);

}  // namespace redisctl::guard
