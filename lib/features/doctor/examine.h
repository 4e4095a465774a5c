// Applies all rules to instances, for `doctor` and for the commands that depend on its findings.
#pragma once

#include "base/result.h"
#include "health/assessment.h"
#include "observe/observe.h"
#include "observe/roles.h"

namespace redisctl {

// The states of `roles` have all findings, the worst first. Errors: those of observe().
Result<Observation> examine(Context& context, health::Depth depth = health::Depth::causes);

}  // namespace redisctl
