// Runs a guard through generated faults, and checks what it promises.
//
// With an even seed, each fault meets a repaired instance: the guard must then repair it alone, and lose no replicated
// write. With an odd seed, faults overlap and hit any request of a repair, so an open alarm is acceptable too. Every
// seed also restarts all pods slowly, one after another: no node may then be promoted that had left long before the
// master.
#pragma once

#include "session.h"

namespace redisctl::simulation {

// Prints each kind of violation with its seeds. A single seed is traced.
bool guard_trials_pass(unsigned long first_seed, unsigned long count, const Environment& environment);

}  // namespace redisctl::simulation
