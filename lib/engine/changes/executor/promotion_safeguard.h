// The last check before a promotion that is not a hand-over, whichever command has planned it.
#pragma once

#include "base/result.h"
#include "changes/executor/conditions.h"
#include "changes/plan/plan.h"

#include <string>

namespace redisctl::changes {

// Pure. `views` has the node, and those that it replicates from as far as they respond.
// Errors: DATA_REPLACED, if a resync has replaced the data that the plan was made for; MASTER_ALIVE, if the node
// receives data from a master that still accepts writes.
Result<void> safeguard_promotion(const Plan& plan, const std::string& node, const NodeViews& views);

// Whether the plan blocks this master's writes, and waits until its replica has them all.
bool hands_over_in(const Plan& plan, const std::string& master);

// The node of the plan that the replica follows; empty if there is none.
std::string upstream_of(const Plan& plan, const redis::NodeView& replica);

// Empty if no node of the plan has this address.
std::string node_with_address(const Plan& plan, const std::string& host, int64_t port);

}  // namespace redisctl::changes
