// The lock of an instance: the Lease redisctl-<instance> in its namespace, or a host lock without Kubernetes.
#pragma once

#include "base/environment.h"
#include "kube/client.h"
#include "locks/lock.h"
#include "operations/instance_client.h"
#include "operations/plan.h"

#include <memory>
#include <optional>
#include <string>

namespace redisctl::failover {

// Takes it and leaves the plan on it, so that a colleague can resume from another machine. Errors: refused, naming the
// holder; forbidden with the rule to add.
Result<std::unique_ptr<Lock>> lock_instance(InstanceClient& world, const Environment& environment, kube::Client* client,
                                            const Plan& plan, const std::string& operation, const Takeover& takeover);

// Those of the old and the new system of a migration, as one.
std::unique_ptr<Lock> both_locks(std::unique_ptr<Lock> first, std::unique_ptr<Lock> second);

// What is noted on a lock for a colleague who has to go on with the plan.
std::string essence_of(const Plan& plan, const std::string& operation);

struct Noted {
    std::string operation;
    Plan plan;
};
// What essence_of wrote; nullopt: nothing is noted. Errors: protocol, for a plan that is none of this version.
Result<std::optional<Noted>> read_essence(const std::string& essence);

}  // namespace redisctl::failover
