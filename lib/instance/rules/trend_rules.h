// The rules of rules/trends.
#pragma once

#include "rules/findings.h"
#include "rules/trends.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::rules {

// A node that has answered, with at least one sample.
struct SampledNode {
    const InstanceState& state;
    const NodeState& node;
    const Samples& samples;
    const Samples* master_samples;  // of the node that it replicates from; may be nullptr
    const std::vector<Samples>& all_samples;
    const Findings& hints;

    // A field of INFO in the newest sample; 0 if it is missing.
    int64_t latest(std::string_view field) const { return redis::count_of(samples.back().info, field).value_or(0); }
    double seconds_sampled() const;
};

struct Trend {
    std::string code, message, hint;
    Severity severity = Severity::warning;
};

// rules/trend_stalls.cpp
std::optional<Trend> logged_slow_commands(const SampledNode& at);
std::optional<Trend> newly_slow_commands(const SampledNode& at);
std::optional<Trend> saturating_command(const SampledNode& at);
std::optional<Trend> unlogged_slow_command(const SampledNode& at);
std::optional<Trend> internal_stall(const SampledNode& at);

}  // namespace redisctl::rules
