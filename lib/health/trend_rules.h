// The rules of health/trends.
#pragma once

#include "health/trends.h"
#include "topology/findings.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl::health {

// A node that has answered, with at least one sample.
struct SampledNode {
    const topology::Picture& picture;
    const topology::NodePicture& node;
    const Samples& samples;
    const Samples* master_samples;  // of the node that it replicates from; may be nullptr
    const topology::Findings& hints;

    // A field of INFO in the newest sample; 0 if it is missing.
    int64_t latest(std::string_view field) const { return redis::count_of(samples.back().info, field).value_or(0); }
    // Whether a lifetime counter is so high that the events can hardly all be long past.
    bool is_frequent(int64_t count, int64_t least) const;
    double seconds_sampled() const;
};

struct Trend {
    std::string code, message, hint;
    Severity severity = Severity::warning;
};

// health/trend_stalls.cpp
std::optional<Trend> logged_slow_commands(const SampledNode& at);
std::optional<Trend> saturating_command(const SampledNode& at);
std::optional<Trend> internal_stall(const SampledNode& at);

}  // namespace redisctl::health
