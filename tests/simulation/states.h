// Repairs generated states: once by following the hints of `status`, and once with `heal --keep` for each node.
#pragma once

#include "session.h"

#include <string>

namespace redisctl::simulation {

// Prints each kind of violation with its count, and the arguments that replay it.
bool states_pass(unsigned long first_seed, unsigned long count, const Environment& environment);

// Prints the history and each command. `only`: "hints", the number of the node to keep, or empty for all of them.
bool trace_state(unsigned long seed, const std::string& only, const Environment& environment);

}  // namespace redisctl::simulation
