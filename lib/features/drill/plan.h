// Describes the steps of a drill for confirmation. Pure.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "drill/drill.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "runner/documents.h"

#include <vector>

namespace redisctl::drill {

struct Times {
    Millis baseline, hold, settle, give_up;

    Millis whole() const { return baseline + hold + settle; }
};
// Unspecified durations are derived from the Sentinel failover time. Errors: usage, if one is out of range.
Result<Times> times_of(const Options& options, const InstanceState& state);

// Errors: usage, where a command of the user's is missing.
Result<void> check_commands(const Options& options, bool in_kubernetes);

std::vector<changes::Task> steps_of(const Options& options, const fleet::Node& master, const Times& times);

}  // namespace redisctl::drill
