// Findings about behavior over time, from up to three samples of each node's statistics. Pure.
//
// A rule tests all samples that exist so far. If it holds on fewer samples than it needs, it is only a suspicion, and
// asks for another sample. No rule is critical: a trend never changes the exit code without --fail-on warning.
// A lifetime counter only raises a suspicion. A long uptime never dismisses it, which would hide a new fault of an old
// server: its growth between the samples decides, or the age of the latest event.
#pragma once

#include "base/finding.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "redis/statistics.h"

#include <cstddef>
#include <vector>

namespace redisctl::rules {

inline constexpr size_t max_samples = 3;

// Of one node, oldest first. Empty if it did not answer.
using Samples = std::vector<redis::Statistics>;

struct Trends {
    std::vector<Finding> findings;
    bool needs_sample = false;
};

// `samples` is in the order of state.nodes.
Trends find_trends(const InstanceState& state, const std::vector<Samples>& samples);

// The findings about a level rather than a slope, from one sample of each node.
std::vector<Finding> find_standing_risks(const InstanceState& state, const std::vector<Samples>& samples);

}  // namespace redisctl::rules
