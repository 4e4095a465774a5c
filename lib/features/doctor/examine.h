// Applies all rules to instances, for `doctor` and for the commands that depend on its findings.
#pragma once

#include "base/result.h"
#include "observe/observe.h"
#include "observe/roles.h"

namespace redisctl {

// The states of `roles` have all findings, the worst first. Errors: those of observe().
Result<Observation> examine(Context& context);

// For `status`: finds the cause of each link in trouble, and checks doubtful key counts again. A healthy instance is
// asked nothing. Errors: interrupted.
Result<void> diagnose_trouble(Context& context, Observation& seen);

}  // namespace redisctl
