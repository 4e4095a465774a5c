// How far the master's data went at the guard's last polls. Pure.
#pragma once

#include "base/time.h"
#include "model/guard_record.h"
#include "model/instance_state.h"
#include "redis/node_view.h"

#include <cstdint>
#include <optional>

namespace redisctl::guard {

// Also of a replica that is being promoted.
model::MasterData master_data_of(const NodeState& node, model::WallTime now);

// Takes in a poll of the accepted master. Returns whether it accepts writes, or has done so since the last poll.
bool record_master_data(model::GuardRecord& record, const NodeState& master, model::WallTime now);

// The offset in the history `written_replid` that a current replica has. 0 until the master has been seen for
// ordinary_lag.
int64_t required_offset(const model::GuardRecord& record);

// The record's master_data, if it is that of the recorded master's last history; otherwise nullptr.
const model::MasterData* data_of_master(const model::GuardRecord& record);

// With the bytes that have yet to be written. nullopt without an AOF.
std::optional<int64_t> aof_size_of(const redis::NodeView& view);

// Takes in a poll of any node that responds.
void record_aof(model::RecordedNode& entry, const NodeState& node);

// Whether the process has loaded its files, and has not resynced since.
bool has_only_own_files(const NodeState& node);

// How many bytes a dataset lacks that ends at `offset` of that history; 0 if it lacks only pings.
int64_t missing_bytes(const model::MasterData& data, int64_t offset, const redis::NodeView& view);

}  // namespace redisctl::guard
