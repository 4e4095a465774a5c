// What a guard keeps in Kubernetes: its Lease, and the PodDisruptionBudget that holds back the master's eviction.
#pragma once

#include "base/finding.h"
#include "base/result.h"
#include "kube/client.h"
#include "model/instance_state.h"

#include <string>
#include <vector>

namespace redisctl::observe {

// The name under which the guard takes its LeaseLock.
std::string guard_lock_name(const std::string& instance);
std::string guard_budget_name(const std::string& instance);

// A killed guard counts as running until its Lease expires. Errors: those of the API.
Result<bool> is_guard_running(kube::Client& client, const fleet::InstanceResources& instance);

// GUARD_GONE, if a guard has left its budget behind. `state` must have been read at Depth::measurements.
std::vector<Finding> find_abandoned_budget(kube::Client* client, const InstanceState& state);

}  // namespace redisctl::observe
