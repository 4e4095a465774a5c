// A Sentinel that was configured with a host name keeps it in its list of replicas after a failover, but reports only
// the IP. When that pod is replaced, the Sentinel can list it twice: by the name, still with the old IP, and by the new
// IP. If the node is promoted before the name is resolved again, the first entry remains. The Sentinel then takes the
// master for a wrongly configured replica, and makes it replicate from itself (redis src/sentinel.c
// sentinelResetMasterAndChangeAddress, sentinelReconnectInstance).
#pragma once

#include "base/time.h"
#include "model/instance_state.h"

#include <string>

namespace redisctl::failover {

// For how long a Sentinel may still have such an entry for this replica; zero if none can.
Millis time_with_stale_name(const InstanceState& state, const std::string& replica);

}  // namespace redisctl::failover
