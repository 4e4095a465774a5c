// The data safeguard for tasks that delete pods. Plans get it from the executor.
#pragma once

#include "base/result.h"
#include "session/context.h"
#include "topology/picture.h"

#include <string>

namespace redisctl::changes {

// Compares the node with the master of `picture`, just before its pod is deleted.
// Errors: conflict (DATA_AT_RISK).
Result<void> check_node_removal(Context& context, const fleet::Instance& instance, const topology::Picture& picture,
                                const std::string& node);

}  // namespace redisctl::changes
