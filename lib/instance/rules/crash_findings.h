// Why a container keeps crashing. Pure.
#pragma once

#include "base/finding.h"
#include "model/instance_state.h"
#include "redis/fatal_log.h"

namespace redisctl::rules {

// Adds the cause and its repair to the finding about that node. `fatal` is empty if the log shows none.
void explain_crash_loop(const InstanceState& state, const redis::FatalLine& fatal, Finding& finding);

}  // namespace redisctl::rules
