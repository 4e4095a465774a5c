// One cause, one finding: the summary that people read. Structured output keeps every finding. Pure.
#pragma once

#include "base/finding.h"
#include "topology/picture.h"

#include <vector>

namespace redisctl::topology {

// Folds each consequence into its cause, which takes the higher severity, and states a fact about several nodes once.
// The finding to read first comes first.
std::vector<Finding> summarize_findings(const Picture& picture);

}  // namespace redisctl::topology
