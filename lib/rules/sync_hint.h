// The command that brings a Sentinel back in line with the others.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

namespace redisctl::rules {

// Sentinels demote a second master within seconds and discard its writes. `heal` saves them first; `sentinel sync`
// would use up that time while it holds the lock.
inline Hint sync_hint(const Findings& out, const InstanceState& state) {
    return out.command(state.masters.claimed.size() > 1 ? "heal" : "sentinel sync");
}

}  // namespace redisctl::rules
