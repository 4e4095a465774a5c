// How a node logs in to its master, and what mends it where the master refuses it.
#pragma once

#include "base/hint.h"
#include "health/facts.h"

#include <string>

namespace redisctl::failover {

// By masterauth alone. One that logs in as another user has that one's password.
bool logs_in_as_default(const NodeFacts& node);

Hint command_that_mends_login(const NodeFacts& node, const std::string& name);

}  // namespace redisctl::failover
