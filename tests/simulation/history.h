// Generates a starting state by a random history of failovers, restarts, writes and selector resets. redisctl takes no
// part in it, so a seed gives the same state for every version of the product.
#pragma once

#include "model.h"

namespace redisctl::simulation {

// Resets the virtual time. At most one node is down at the end, and it stays down.
Model generate_state(unsigned long seed, bool prints_history);

}  // namespace redisctl::simulation
