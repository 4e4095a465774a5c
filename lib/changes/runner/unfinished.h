// Unfinished changes in the journals of this machine.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "changes/plan/plan.h"

#include <set>
#include <string>

namespace redisctl::changes {

// Refuses a change while another one of its instance runs on this machine, or was killed and may have left temporary
// settings. `ignored`: operations that the new change cleans up after, or is a part of.
// Errors: refused (LOCKED, UNFINISHED).
Result<void> none_unfinished(const Environment& environment, const Plan& plan,
                             const std::set<std::string>& ignored = {});

}  // namespace redisctl::changes
