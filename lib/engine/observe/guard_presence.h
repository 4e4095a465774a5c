// What a guard keeps in Kubernetes: its Lease, and the PodDisruptionBudget that holds back the master's eviction.
#pragma once

#include "base/result.h"
#include "changes/lock/lease_lock.h"
#include "kube/client.h"
#include "model/guard_record.h"
#include "model/guard_timing.h"
#include "model/instance_state.h"

#include <string>

namespace redisctl::observe {

// The name under which the guard takes its LeaseLock.
std::string guard_lock_name(const std::string& instance);
std::string guard_budget_name(const std::string& instance);

inline constexpr changes::LeaseTerms guard_lease_terms{guard::timing::lease_lifetime, guard::timing::lease_renewal,
                                                       "redisctl.io/guard"};

// nullopt: there is no such Lease. It is not held if it had expired, by this machine's clock, when it was asked for:
// an observation can wait for a silent server for longer than the Lease lasts.
model::GuardLease guard_lease_of(const std::optional<kube::Lease>& found, model::WallTime asked_at);

// The same for the answer to a request for the Lease named guard_budget_name(). Errors: those of the API.
Result<model::GuardLease> guard_lease_in(const Result<kube::Lease>& answer, model::WallTime asked_at);

// Takes 3 s if a guard has died with the Lease, because that looks like a wrong clock. Errors: those of the API.
Result<model::GuardLease> read_guard_lease(kube::Client& client, const fleet::InstanceResources& instance);

}  // namespace redisctl::observe
