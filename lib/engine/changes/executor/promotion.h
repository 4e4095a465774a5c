// What must be known before a switch is undone: the target is a replica, and nothing that is still on its way can
// promote it. A node that does not answer leaves that unknown.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

#include <functional>
#include <string>

namespace redisctl::changes {

// For a plan whose point of no return was begun. Cancels the Sentinel's failover, and waits a while for silent nodes.
// During that wait the old master accepts writes again if the target still follows it, for as long as all replicas do;
// `before_writes` is called first. In an emergency, the Sentinel's failover is awaited instead. Errors: UNCERTAIN.
Result<bool> was_promoted(InstanceClient& client, const Plan& plan, const std::function<void()>& before_writes);

// Closes the connections on which a promotion could still arrive at the node: a Sentinel's, and FAILOVER's handshake.
Result<void> close_promoters(InstanceClient& client, const std::string& node);

}  // namespace redisctl::changes
