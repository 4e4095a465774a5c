// Whether the instance's guard works. Pure.
#pragma once

#include "base/finding.h"
#include "model/guard_record.h"
#include "model/instance_state.h"

#include <string>
#include <vector>

namespace redisctl::rules {

// Why the guard that keeps this record does not see the instance; empty if it does.
std::string why_guard_is_blind(const model::GuardRecord& record, model::WallTime now);

// Whether a guard holds its Lease, and sees the instance. A killed guard counts until its Lease expires, and one of a
// version that keeps no record counts by its Lease alone.
bool has_working_guard(const model::GuardLease& lease);

// GUARD_CAN_FENCE or GUARD_CANNOT_FENCE, for a guard with --failover-after. Needs the master's settings.
Finding fencing_forecast(const InstanceState& state, const NodeState& master);

// GUARD_GONE, if a guard has left its budget behind. `state` must have been read at Depth::measurements.
std::vector<Finding> find_abandoned_budget(const model::GuardLease& lease, const InstanceState& state,
                                           const std::string& budget_name);

// GUARD_GONE, GUARD_BESIDE_MASTER, or the result of fencing_forecast().
std::vector<Finding> find_about_guard(const model::GuardLease& lease, const InstanceState& state,
                                      const std::string& budget_name);

}  // namespace redisctl::rules
