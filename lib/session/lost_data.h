// Recognizes a master that restarted empty after its replicas have copied that, when every link is healthy again.
#pragma once

#include "session/context.h"
#include "session/look.h"

namespace redisctl {

// Adds DATA_LOST. Asks the nodes only if a replica is older than its master.
void add_lost_data_findings(Context& context, Look& seen);

}  // namespace redisctl
