// When the guard may try a repair again. Pure.
#pragma once

#include "guard/decision.h"

#include <string>

namespace redisctl::guard {

inline constexpr Millis quick_retry{1'000};
// Each attempt to save a node's data makes it fork, and holds the lock that a user's `heal` needs.
inline constexpr Millis slow_retry{10'000};

struct RetryRule {
    std::string key;      // equal for two attempts at the same repair
    std::string subject;  // of the alarm
    Millis after_failure = slow_retry;
    Millis after_success = quick_retry;
};

RetryRule retry_rule(const Situation& situation, const Action& next);

}  // namespace redisctl::guard
