// Collects the facts for a drill's safety checks. Read-only.
#pragma once

#include "base/result.h"
#include "drill/drill.h"
#include "drill/guards.h"
#include "drill/plan.h"
#include "drill/subject.h"
#include "session/context.h"

namespace redisctl::drill {

// `subject` must outlive the result. Errors: those of the observation and of the master; other unreadable facts are
// left unknown.
Result<GuardFacts> gather_guard_facts(Context& context, const Subject& subject, const Options& options,
                                      const Times& times);

}  // namespace redisctl::drill
