// The outcome of a switch is what the nodes, the Sentinels and the Services show at its end, not what its steps said.
#pragma once

#include "changes/executor/executor.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

namespace redisctl::changes {

struct FinalState {
    bool confirmed = false;    // the expected master is the only one, and everything directs clients to it
    bool two_masters = false;  // so writes can be lost from now on
    bool urgent = false;       // after the promotion, something is left that must not wait for a person
};

// "done" and "rolled back" become "incomplete" if the observation contradicts them, and "unknown" if those who would
// know do not answer. For plans that move the master.
FinalState observe_final_state(InstanceClient& client, const Plan& plan, Report& report);

}  // namespace redisctl::changes
