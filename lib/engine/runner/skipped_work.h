// A step is skipped if the state that it leads to is already there. That state does not show whether the step's
// data was saved or deleted, so the result of a plan without an engine is checked for both.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "runner/documents.h"

#include <string>

namespace redisctl::changes {

// Turns "done" into "incomplete" if a node was attached before its writes were saved (WRITES_NOT_SAVED).
// `journal`: the path of a journal that covers every run of the plan.
void report_skipped_saves(const Plan& plan, const std::string& journal, OperationResult& result);

// For a resumed plan. Turns "done" into "incomplete" if the earlier run has detached a node, but could not delete its
// copy of the data (COPY_NOT_DELETED).
void report_skipped_flush(InstanceClient& client, const Plan& plan, OperationResult& result);

}  // namespace redisctl::changes
