// Decides the outcome of a switch from the final state of the nodes, Sentinels and Services, not from its step reports.
#pragma once

#include "changes/executor/executor.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

namespace redisctl::changes {

struct FinalState {
    bool confirmed = false;    // the expected master is the only one, and everything directs clients to it
    bool two_masters = false;  // so writes can be lost from now on
    bool restarted = false;    // the master is a new process, so it may have lost data
    bool urgent = false;       // a step after the promotion failed, and cannot wait for the user
};

// For plans that move the master. Turns "done" and "rolled back" into "incomplete" if the observation contradicts them,
// and into "unknown" if the nodes that could confirm them do not answer.
FinalState observe_final_state(InstanceClient& client, const Plan& plan, Report& report);

}  // namespace redisctl::changes
