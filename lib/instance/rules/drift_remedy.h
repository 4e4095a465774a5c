// What a failover that the chart would undo is safe against, and the one next step. Results and `status` must agree on
// both. Pure.
#pragma once

#include "base/hint.h"

#include <fmt/core.h>

#include <string>

namespace redisctl::rules {

// `is_protected`: see is_failover_protected().
inline std::string drift_risk(const std::string& master, bool is_protected) {
    if (!is_protected) return "restarting any pod can undo the failover, and lose all writes made since";
    return fmt::format("restarts lose no writes, but a restart of {} or a Helm upgrade stops them until a repair",
                       master);
}

// `target`: the flags that select the instance, unless the hint's renderer adds them.
inline std::string drift_remedy(bool can_be_hardened, const Hint::Words& target = {}) {
    if (can_be_hardened) return "to keep this master through restarts and upgrades: " + Hint("harden", target);
    return "to return to the initial master: " + Hint("return-home", target);
}

}  // namespace redisctl::rules
