// The actions and the condition that protect a failover from restarts (promotion/restart_protection.h).
#pragma once

#include "base/result.h"
#include "changes/executor/conditions.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

namespace redisctl::changes {

// All can be repeated. Errors: those of the API, and of the node.
Result<void> set_isolation(InstanceClient& client, const SetIsolation& isolation);
Result<void> replace_pod(InstanceClient& client, const ReplacePod& replacement);
Result<void> record_promotion(InstanceClient& client, const RecordPromotion& promotion);

Result<Holds> holds(InstanceClient& client, const PodReplaced& condition);

}  // namespace redisctl::changes
