// The command that brings a Sentinel back in line with the others.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

#include <string>
#include <vector>

namespace redisctl::rules {

// The claimed masters of this instance. Omits the master of another instance that only a misconfigured Sentinel
// monitors.
std::vector<std::string> own_masters(const InstanceState& state);

// Sentinels demote a second master within seconds and discard its writes. `heal` saves them first; `sentinel sync`
// would use up that time while it holds the lock.
Hint sync_hint(const Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
