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
    bool is_optional = false;  // if the user may not write Leases, print a note and run unlocked
    bool writes_key = true;
};

// In a migration the other instance's Lease is taken too. Errors: refused, naming the holder; those of the API.
Result<std::unique_ptr<Lock>> lock_instance(Context& context, const InstanceState& state, const Plan& plan,
                                            const std::string& operation, const Takeover& takeover,
                                            LockOptions options);

// A lock is taken at once from `holders`, from any run of `operation`, and from a process of this machine whose journal
// shows that it left no temporary setting.
Takeover takeover_for(Context& context, std::set<std::string> holders, std::string operation);

// Removes the plan of this operation from the instance's Lease, if it is there. `holders`: processes that have ended.
// Errors: those of the API; refused, if the lock is held.
Result<void> remove_lock_note(Context& context, const Plan& plan, const std::string& operation,
                              const std::set<std::string>& holders);

}  // namespace redisctl::changes
