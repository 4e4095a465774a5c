// Somebody has allowed drills: a key on the master, which goes away by itself. Keys travel with backups and migrations,
// so it names the system that it was made for.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/runner/change.h"
#include "drill/guards.h"
#include "fleet/node.h"
#include "health/facts.h"
#include "session/context.h"

#include <string>

namespace redisctl::drill {

// For so long; no time takes it back. Errors: usage; those of the look.
Result<changes::Ended> allow(Context& context, Millis time, changes::ChangeObserver& observer);

// What the server at this address has; empty: none. Errors: those of the server.
Result<std::string> mark_at(Context& context, const fleet::Node& node);

// `mark`: as the master has it. Errors: those of the server.
Result<Allowance> allowance_of(Context& context, const failover::Facts& system, const fleet::Node& master,
                               const std::string& mark);

}  // namespace redisctl::drill
