// The last check before a command replaces a node's data. A planner saves the divergent writes that it has seen; this
// check withholds the command if a restart or a promotion has put other data at risk since.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

#include <optional>

namespace redisctl::changes {

inline constexpr const char* data_at_risk_reason = "DATA_AT_RISK";

struct SafeAction {
    Action action;  // the part that may be performed
    // Why the rest is withheld: DATA_AT_RISK, or UNCERTAIN if a node could not be compared.
    std::optional<Error> withheld;
};

// Compares the node of each REPLICAOF, and of a pod deletion, with the source of its next data.
SafeAction safeguard_data(InstanceClient& client, const Plan& plan, const Action& action, bool is_undo);

}  // namespace redisctl::changes
