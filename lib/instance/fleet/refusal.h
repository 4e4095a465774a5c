#pragma once

#include "base/error.h"

namespace redisctl::fleet {

// The node's machine answered that nothing listens on the port, so the process has ended. Other failures to connect,
// such as "no route to host", say nothing about it.
bool is_refused(const Error& error);

}  // namespace redisctl::fleet
