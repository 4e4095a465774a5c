// The member `warnings` of a result: everything that a person would have read as a warning during the command.
#pragma once

#include "changes/plan/plan.h"
#include "output/messages.h"

#include <nlohmann/json_fwd.hpp>

#include <vector>

namespace redisctl {

// Records the checks that warn or were overridden, and the notes. Call it in every output format.
void record_plan_warnings(output::Messages& messages, const changes::Plan& plan);

// `own`, which is a document's array of warnings, and those of `others` that it lacks. The warnings that a failover
// will not last come first.
nlohmann::ordered_json all_warnings(const nlohmann::ordered_json& own, const std::vector<output::ErrorItem>& others);

}  // namespace redisctl
