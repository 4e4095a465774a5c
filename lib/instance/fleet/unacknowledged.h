// Tells a silent machine from a slow server on an open connection: a running kernel acknowledges a request even if the
// server never reads it.
#pragma once

#include "base/error.h"

namespace redisctl::fleet {

// Both have the released reason NO_ANSWER.
inline constexpr const char* unacknowledged_cause =
    "its machine has stopped acknowledging packets: it is down, or the network drops them";

inline bool is_unacknowledged(const Error& error) {
    return error.cause == unacknowledged_cause;
}

}  // namespace redisctl::fleet
