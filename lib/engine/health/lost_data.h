// Recognizes a master that restarted empty after its replicas have copied that, when every link is healthy again.
#pragma once

#include "observe/roles.h"
#include "session/context.h"

namespace redisctl::health {

// Adds DATA_LOST. Asks the nodes only if a replica is older than its master.
void add_lost_data_finding(Context& context, InstanceState& state);
void add_lost_data_findings(Context& context, Observation& seen);

}  // namespace redisctl::health
