// Who else decides what a server's settings are, and so how long one lasts that was set by hand.
#pragma once

#include "base/result.h"
#include "session/context.h"
#include "session/look.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl {

using SettingValues = std::map<std::string, std::string>;  // by parameter, in lower case

// Sentences for a plan that sets these: what an operator sets back, what the next start of a pod forgets, and the line
// that keeps them there. The look is of one instance. Errors: interrupted.
Result<std::vector<std::string>> lasting_of(Context& context, const Look& look, const SettingValues& settings,
                                            bool rewrite);

// The line that lets the Spotahome operator keep these; empty: there is none, or its RedisFailover cannot be read.
std::string operator_patch(Context& context, const fleet::Instance& instance, const SettingValues& settings);

}  // namespace redisctl
