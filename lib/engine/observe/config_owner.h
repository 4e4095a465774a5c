// Finds what else manages a server's settings, and thus how long a manual change lasts.
#pragma once

#include "base/result.h"
#include "observe/roles.h"
#include "session/context.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl {

using SettingValues = std::map<std::string, std::string>;  // by parameter, in lower case

// Plan notes for these settings: which ones an operator reverts, which are lost at a pod restart, and the command that
// persists them. `observation` must hold one instance. Errors: interrupted.
Result<std::vector<std::string>> lasting_of(Context& context, const Observation& observation,
                                            const SettingValues& settings, bool rewrite);

// The command that persists the settings in the Spotahome operator's RedisFailover; empty if that is absent or
// unreadable.
std::string operator_patch(Context& context, const InstanceState& state, const SettingValues& settings);

}  // namespace redisctl
