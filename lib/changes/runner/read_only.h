// Runs that must not change anything.
#pragma once

#include "base/environment.h"
#include "base/result.h"

#include <string_view>

namespace redisctl::changes {

// Before anything else is asked: $REDISCTL_READ_ONLY, set to anything but 0, forbids every change; dry runs stay. The
// flag --read-only is the same variable with the flag as its value. Errors: refused (READ_ONLY).
inline constexpr std::string_view kReadOnlyVariable = "REDISCTL_READ_ONLY", kReadOnlyFlag = "--read-only";
Result<void> changes_allowed(const Environment& environment);

}  // namespace redisctl::changes
