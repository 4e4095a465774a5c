// The data safeguard for tasks that delete a pod or attach a replica. Plans get it from the executor.
#pragma once

#include "base/result.h"
#include "session/context.h"
#include "topology/picture.h"

#include <string>

namespace redisctl::changes {

// Compares the node with the master of `picture`, just before its data is replaced.
// Errors: conflict (DATA_AT_RISK).
Result<void> check_data_replacement(Context& context, const fleet::Instance& instance, const topology::Picture& picture,
                                    const std::string& node);

}  // namespace redisctl::changes
