// The unattended run of tests/cluster on the model: each seed draws conditions and events, and applies them to a
// hardened release with a guard, and to a stock twin without one.
#pragma once

#include "session.h"

namespace redisctl::simulation {

// Prints the violations with their seeds, and the downtime of both releases. A count of 1 traces that seed.
bool twin_trials_pass(unsigned long first_seed, unsigned long count, const Environment& environment);

}  // namespace redisctl::simulation
