// The outcome of a switch is what the nodes, the Sentinels and the Services show at its end, not what its steps said.
#pragma once

#include "operations/executor.h"
#include "operations/instance_client.h"
#include "operations/plan.h"

namespace redisctl {

struct FinalState {
    bool confirmed = false;    // the expected master is the only one, and everything directs clients to it
    bool two_masters = false;  // so writes can be lost from now on
    bool urgent = false;       // after the promotion, something is left that must not wait for a person
};

// "done" and "rolled back" become "incomplete" if the observation contradicts them, and "unknown" if those who would
// know do not answer. For plans that move the master.
FinalState observe_final_state(failover::InstanceClient& client, const failover::Plan& plan, failover::Report& report);

}  // namespace redisctl
