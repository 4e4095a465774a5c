// What an interrupted switch has left on the servers, whichever machine it ran on.
#pragma once

#include "base/finding.h"
#include "fleet/node.h"
#include "session/context.h"
#include "topology/picture.h"

#include <vector>

namespace redisctl {

// Asks the nodes only if their INFO shows a setting that a switch uses, or the Sentinels name a replica.
std::vector<Finding> leftover_findings(Context& context, const fleet::Instance& instance,
                                       const topology::Picture& picture);

}  // namespace redisctl
