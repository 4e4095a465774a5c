// Asks a system what the guards decide by. Nothing is changed.
#pragma once

#include "base/result.h"
#include "drill/drill.h"
#include "drill/guards.h"
#include "drill/plan.h"
#include "drill/subject.h"
#include "session/context.h"

namespace redisctl::drill {

// The subject outlives them. Errors: those of the look and of the master; what else cannot be read is unknown.
Result<GuardFacts> gather_guard_facts(Context& context, const Subject& subject, const Options& options,
                                      const Times& times);

}  // namespace redisctl::drill
