// Read-only mode.
#pragma once

#include "base/environment.h"
#include "base/result.h"

#include <string_view>

namespace redisctl::changes {

// $REDISCTL_READ_ONLY forbids every change, but not dry runs, if it is set to anything but 0. --read-only sets the
// variable to the name of the flag. Call this before any request. Errors: refused (READ_ONLY).
inline constexpr std::string_view kReadOnlyVariable = "REDISCTL_READ_ONLY", kReadOnlyFlag = "--read-only";
Result<void> changes_allowed(const Environment& environment);

}  // namespace redisctl::changes
