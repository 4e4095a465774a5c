// What a change says about the restarts that may follow it.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "runner/documents.h"
#include "session/context.h"

#include <optional>
#include <string>

namespace redisctl::changes {

// Records HOME_DRIFT for scripts, if a restart would take the role from `master`. Otherwise withdraws it, because a
// rollout moves the master away and back. `state` may be from before the promotion. Returns the same as one line for
// people, or nothing.
std::string record_home_drift(Context& context, const InstanceState& state, const std::string& master,
                              bool is_protected);

// Whether the plan protects its master from restarts, and none of those steps has failed.
bool has_protected_master(const Plan& plan, const Report& report);

// What the plan's check `restart` warns of; nullopt if it does not.
std::optional<Error> restart_warning(const Plan& plan);

}  // namespace redisctl::changes
