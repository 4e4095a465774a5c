// The address on which a generated HAProxy listens, unless the user names one.
#pragma once

#include "base/result.h"
#include "client_config/upstream.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <string>

namespace redisctl::clients {

// 127.0.0.1 if every server is on loopback, because HAProxy would open them to the network; otherwise all addresses.
// Errors: usage, for other plain hosts that are not known to require a password; the first node's error instead,
// if none of them answers.
Result<std::string> default_bind_address(Context& context, const InstanceState& state, const Upstream& upstream);

}  // namespace redisctl::clients
