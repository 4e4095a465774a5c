// A step that is not essential stops and undoes nothing when it fails, so the executor reports a warning. Unless it is
// best-effort, the user still needs what it should have done, and the result must say so.
#pragma once

#include "base/result.h"
#include "changes/executor/executor.h"
#include "changes/plan/plan.h"

#include <vector>

namespace redisctl::changes {

// Removes the failures of those steps from the report's warnings, and returns them. Empty unless the outcome is a
// success.
std::vector<Error> take_needed_failures(const Plan& plan, Report& report);

// Makes them errors of the report, whose outcome is then incomplete.
void report_as_incomplete(std::vector<Error> failures, Report& report);

}  // namespace redisctl::changes
