// One cause, one finding: the summary that people read. Structured output keeps every finding. Pure.
#pragma once

#include "base/finding.h"
#include "model/instance_state.h"

#include <vector>

namespace redisctl::rules {

// Folds each consequence into its cause, which takes the higher severity, and states a fact about several nodes once.
// The finding to read first comes first.
std::vector<Finding> summarize_findings(const InstanceState& state);

}  // namespace redisctl::rules
