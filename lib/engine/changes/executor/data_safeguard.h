// The last check before a command replaces a node's data. A planner saves the divergent writes that it has seen; this
// check withholds the command if a restart or a promotion has put other data at risk since.
#pragma once

#include "changes/executor/actions.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "redis/node_view.h"

#include <optional>
#include <string>

namespace redisctl::changes {

inline constexpr const char* data_at_risk_reason = "DATA_AT_RISK";

// What the caller knows about a node whose data is about to be replaced by that of its source.
struct DataExpectation {
    bool source_restarted = false;      // since the plan was made
    bool needs_common_history = false;  // with source_may_be_behind: an unknown difference counts as a risk
    bool demotion_is_planned = false;
    bool loss_is_accounted = false;  // the plan has saved or fenced the divergent writes
    // The source may lack writes that a replica has. False where a replica is ahead only by what the Sentinels have
    // published on a fenced master.
    bool source_may_be_behind = false;
};

// The one rule for every command. Pure. Empty if no data is at risk; otherwise the cause.
std::string data_at_risk(const std::string& node, const redis::NodeView& own, const std::string& source,
                         const redis::NodeView& other, const DataExpectation& expected);

struct SafeAction {
    Action action;  // the part that may be performed
    // Why the rest is withheld: DATA_AT_RISK, or UNCERTAIN if a node could not be compared.
    std::optional<Error> withheld;
};

// Compares the node of each REPLICAOF, and of a pod deletion, with the source of its next data. A node that is promoted
// or attached begins to serve its own replicas, so those are compared too.
SafeAction safeguard_data(InstanceClient& client, const Plan& plan, const Readings& readings, const Action& action,
                          bool is_undo);

}  // namespace redisctl::changes
