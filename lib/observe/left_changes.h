// Changes from this machine that are at work, or were killed: until they are finished or undone nothing else can begin,
// and what they borrowed (a fence, a pause) may still refuse writes.
#pragma once

#include "observe/roles.h"
#include "session/context.h"

namespace redisctl::observe {

// A finding for each that has to do with the nodes of a state, before all others there: its hint is the way on.
// Without one, the servers are checked for what a switch or a restore from another machine has left.
void add_left_changes(Context& context, Observation& seen);

}  // namespace redisctl::observe
