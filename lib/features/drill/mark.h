// The marker that allows drills: an expiring key on the master. Backups and migrations copy keys, so its value
// identifies the instance that it was set for.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "drill/guards.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "runner/change.h"
#include "session/context.h"

#include <string>

namespace redisctl::drill {

// Allows drills for `time`; zero revokes the permission. Errors: usage; those of the observation.
Result<changes::Ended> allow(Context& context, Millis time, changes::ChangeObserver& observer);

// The marker's value on this node; empty if it is absent. Errors: those of the server.
Result<std::string> mark_at(Context& context, const fleet::Node& node);

// `mark`: as the master has it. Errors: those of the server.
Result<Allowance> allowance_of(Context& context, const InstanceState& system, const fleet::Node& master,
                               const std::string& mark);

}  // namespace redisctl::drill
