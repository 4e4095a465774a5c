// What a guard keeps in Kubernetes: its Lease, and the PodDisruptionBudget that holds back the master's eviction.
#pragma once

#include "base/finding.h"
#include "base/result.h"
#include "changes/lock/lease_lock.h"
#include "kube/client.h"
#include "model/guard_record.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::observe {

// The name under which the guard takes its LeaseLock.
std::string guard_lock_name(const std::string& instance);
std::string guard_budget_name(const std::string& instance);

// A standby guard reads the Lease once a second, and its first poll waits for a dead node. It must act within 15 s.
inline constexpr changes::LeaseTerms guard_lease_terms{Millis(10'000), Millis(2'000), "redisctl.io/guard"};

struct GuardLease {
    bool is_held = false;
    std::optional<model::GuardRecord> record;  // only if the holder has written it
};

// Errors: those of the API.
Result<GuardLease> read_guard_lease(kube::Client& client, const fleet::InstanceResources& instance);

// Why the guard that keeps this record does not see the instance; empty if it does. Pure.
std::string why_guard_is_blind(const model::GuardRecord& record, model::WallTime now);

// Whether a guard holds its Lease, and sees the instance. A killed guard counts until its Lease expires, and one of a
// version that keeps no record counts by its Lease alone.
bool has_working_guard(const GuardLease& lease);

// GUARD_CAN_FENCE or GUARD_CANNOT_FENCE, for a guard with --failover-after. Needs the master's settings. Pure.
Finding fencing_forecast(const InstanceState& state, const NodeState& master);

// GUARD_GONE, if a guard has left its budget behind. `state` must have been read at Depth::measurements.
std::vector<Finding> find_abandoned_budget(const GuardLease& lease, const InstanceState& state);

// That, GUARD_BLIND, or the fencing forecast.
std::vector<Finding> find_about_guard(const GuardLease& lease, const InstanceState& state);

}  // namespace redisctl::observe
