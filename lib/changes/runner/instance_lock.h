// The lock of an instance: the Lease redisctl-<instance> in its namespace, or a host lock without Kubernetes.
#pragma once

#include "changes/lock/lock.h"
#include "changes/plan/plan.h"
#include "session/context.h"

#include <memory>
#include <optional>
#include <set>
#include <string>

namespace redisctl::changes {

struct LockOptions {
    bool is_optional = false;  // if the user may not write Leases, say so and lock nothing
    bool writes_key = true;
};

// In a migration the other instance's Lease is taken too. Errors: refused, naming the holder; those of the API.
Result<std::unique_ptr<Lock>> lock_instance(Context& context, const fleet::Instance& instance, const Plan& plan,
                                            const std::string& operation, const Takeover& takeover,
                                            LockOptions options);

// A lock is taken at once from `holders`, from any run of `operation`, and from a process of this machine whose journal
// shows that it left no temporary setting.
Takeover takeover_for(Context& context, std::set<std::string> holders, std::string operation);

}  // namespace redisctl::changes

namespace redisctl::changes {

// What is noted on a lock for a colleague who has to go on with the plan.
std::string essence_of(const Plan& plan, const std::string& operation);

struct Noted {
    std::string operation;
    Plan plan;
};
// What essence_of wrote; nullopt: nothing is noted. Errors: protocol, for a plan that is none of this version.
Result<std::optional<Noted>> read_essence(const std::string& essence);

}  // namespace redisctl::changes
