// What must hold before a planned switch is begun (protocols: every line has a name that --override and scripts use).
// Pure: facts in, verdicts out. A value that could not be read is `unknown`, and refuses like a bad one.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "checks/verdicts.h"
#include "model/instance_state.h"
#include "promotion/switch_options.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::failover {

// The nodes that must work for a change. A migration and a drill involve all of them.
enum class Needs : uint8_t { master_and_target, all_nodes };

// All of them, also those that are good: first the master's, then the target's, the pair's, the surroundings'.
// wish.overrides turns what is overridable into a warning. Errors: usage when it names no check, or one that cannot be
// overridden.
Result<std::vector<Check>> pre_checks(const InstanceState& state, const SwitchOptions& options,
                                      const std::string& target, Needs needs = Needs::master_and_target);

}  // namespace redisctl::failover
