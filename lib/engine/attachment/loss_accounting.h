// Finds out whether a new master lacks writes of the old one, and adds the evidence to the record's unreported_losses.
// Pure.
//
// The evidence comes in two parts. At the promotion, the new master is compared with the last poll of the old one. When
// the old master returns, its data shows what it accepted after that poll. Until that proves otherwise, its last
// writes count as unknown.
#pragma once

#include "changes/plan/plan.h"
#include "model/guard_record.h"
#include "model/instance_state.h"

#include <cstdint>
#include <optional>
#include <string>

namespace redisctl::guard {

// Call it after record_replaced_nodes(), and before the successor is recorded as the master.
void account_for_promotion(model::GuardRecord& record, const NodeState& successor);

// What a server has loaded from its files.
struct LoadedData {
    int64_t keys_without_expiry = 0;
    std::optional<int64_t> aof_size = {};
    std::optional<int64_t> bytes_ahead = {};  // of an RDB, compared with the master's copy of its history
    std::string stop = {};                    // how the previous process ended, if a start hook has logged that
};

// For a replaced node that has restarted. Also sets its has_older_copy.
void account_for_files(model::GuardRecord& record, const std::string& node, const LoadedData& loaded);

// The same for each such node that still shows what it has loaded.
void account_for_returned_nodes(model::GuardRecord& record, const InstanceState& state, const NodeState& master);

// For the writes that a repair has found on another node, and has discarded there.
void account_for_divergent_writes(model::GuardRecord& record, const changes::DivergentWrites& writes,
                                  model::WallTime now);

// For a replaced node whose last writes may be gone, as after a power loss, or whose saved files were deleted.
void account_for_lost_files(model::GuardRecord& record, const std::string& node, model::LostWrites::Verdict verdict);

}  // namespace redisctl::guard
