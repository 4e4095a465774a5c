// Decides from the reply to a PING whether a peer may be sent a password. No I/O.
#pragma once

#include "base/result.h"
#include "redis/connection.h"
#include "redis/value.h"

#include <optional>

namespace redisctl::redis {

// The login to send; nullopt if the server does not need it. Errors: protocol (NOT_REDIS), or what the server would
// have answered to the login itself.
Result<std::optional<Login>> login_after_ping(const Value& reply, Login login);

}  // namespace redisctl::redis
