// The user consents to a plan for one state of the instance. That state can change at the prompt, or during the wait
// for the lock.
#pragma once

#include "base/result.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"

namespace redisctl::changes {

// Asks the nodes and Sentinels again. `loss_accepted`: the user was warned that writes can be lost.
// Errors: refused (STATE_CHANGED), with each difference in the cause.
Result<void> recheck_state(InstanceClient& client, const InstanceState& agreed, const Plan& plan, bool loss_accepted);

}  // namespace redisctl::changes
