// Decides the outcome of a switch from the final state of the nodes, Sentinels and Services, not from its step reports.
#pragma once

#include "changes/executor/executor.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "runner/documents.h"

namespace redisctl::changes {

struct FinalState {
    bool confirmed = false;    // the expected master is the only one, and everything directs clients to it
    bool misrouted = false;    // that master is established, but a Service does not lead to it
    bool two_masters = false;  // so writes can be lost from now on
    bool restarted = false;    // the master is a new process, so it may have lost data
    bool urgent = false;       // a step after the promotion failed, and cannot wait for the user
};

// For plans that move the master. Turns "done" and "rolled back" into "incomplete" if the observation contradicts them,
// and into "unknown" if the nodes that could confirm them do not answer.
FinalState observe_final_state(InstanceClient& client, const Plan& plan, Report& report);

// For a plan without an engine. Withdraws "done" and the stated loss if the data for which the master was kept has been
// replaced, or cannot be read. A plan that has recorded no replication ID is not checked.
void verify_kept_data(InstanceClient& client, const Plan& plan, OperationResult& result);

// For all changes without an engine. Withdraws "done", "rolled back" and a loss of 0 bytes if the master was restarted
// meanwhile. `restarts_nodes`: the change does that on purpose, and vouches for the data only if it has succeeded.
void observe_master_afterwards(InstanceClient& client, const InstanceState& before, bool restarts_nodes,
                               OperationResult& result);

}  // namespace redisctl::changes
