// Changes from this machine that are running or were killed. Until they are finished or undone, no other can start, and
// their temporary settings (a fence, a pause) may still block writes.
#pragma once

#include "observe/roles.h"
#include "session/context.h"

namespace redisctl::observe {

// Prepends a finding for each change that involves the nodes of a state. Its hint is the next command.
// Without one, the servers are checked for what a switch or a restore from another machine has left.
void add_left_changes(Context& context, Observation& seen);

}  // namespace redisctl::observe
