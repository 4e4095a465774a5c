// Reads what the deep checks need. It changes nothing, and tries no password.
#pragma once

#include "base/result.h"
#include "health/facts.h"
#include "session/context.h"

namespace redisctl::health {

// Fills facts.inspections for the processes that answered in facts.picture, in two round trips. Errors: interrupted.
Result<void> inspect(Context& context, failover::Facts& facts);

}  // namespace redisctl::health
