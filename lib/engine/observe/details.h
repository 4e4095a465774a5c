// Reads the settings, users, clients and permissions of each node.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "session/context.h"

namespace redisctl::observe {

// Each round trip waits this long for the slowest node.
inline constexpr Millis round_timeout{3'000};

enum class SilentNodes { skipped, asked_again };

// One round trip, another for restricted ACL users, and those of acl_users.h.
// Errors: interrupted.
Result<void> read_details(Context& context, InstanceState& state, SilentNodes silent);

}  // namespace redisctl::observe
