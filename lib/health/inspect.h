// Reads what the deep checks need. It changes nothing, and tries no password.
#pragma once

#include "base/result.h"
#include "health/facts.h"
#include "session/context.h"
#include "session/look.h"

namespace redisctl::health {

// One instance of a look, neither surveyed nor inspected.
failover::Facts facts_of(const Look& seen, size_t instance);

// Fills facts.inspections for the processes that answered in facts.picture, in two round trips. Errors: interrupted.
Result<void> inspect(Context& context, failover::Facts& facts);

}  // namespace redisctl::health
