// A repair saves every dataset whose history it cannot compare. The guard's record shows which are only older copies of
// the master's data. Those files are kept, but never offered: restoring one would undo newer writes.
#pragma once

#include "model/guard_record.h"
#include "model/instance_state.h"
#include "runner/change.h"

#include <filesystem>

namespace redisctl::guard {

// `record` and both nodes are from before the repair.
bool has_only_older_copy(const model::GuardRecord& record, const NodeState& node, const NodeState& kept);

// The same for the recorded master after a clean shutdown, which sends the last writes to the linked replicas.
bool has_sent_all_writes(const model::GuardRecord& record, const NodeState& node, const NodeState& kept);

// Marks their files, and removes them from the result's saved writes.
void set_aside_older_copies(const InstanceState& before, const model::GuardRecord& record, bool was_stop_clean,
                            changes::OperationResult& result);

bool is_marked_as_older_copy(const std::filesystem::path& file);

}  // namespace redisctl::guard
