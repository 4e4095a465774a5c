// Verifies after a repair that its master still has the history and the data for which it was kept.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "changes/runner/documents.h"

namespace redisctl::changes {

// For a plan without an engine. Withdraws the outcome "done" and the stated loss if the master's data was replaced, or
// cannot be read. A plan that has recorded no replication ID is not checked.
void verify_kept_data(InstanceClient& client, const Plan& plan, OperationResult& result);

}  // namespace redisctl::changes
