// Changes from this machine that are running or were killed. Until they are finished or undone, no other can start, and
// their temporary settings (a fence, a pause) may still block writes.
#pragma once

#include "observe/roles.h"
#include "session/context.h"

#include <cstdint>

namespace redisctl::health {

// INFO shows that a node has min-replicas-to-write, but not whether that is a fence or the user's own value.
enum class Leftovers : uint8_t {
    always,
    on_suspicion,  // not on a healthy instance whose nodes all have the setting
};

// Prepends a finding for each change that involves the nodes of a state. Its hint is the next command.
// Without one, the servers are checked for what a switch or a restore from another machine has left.
void add_left_changes(Context& context, Observation& seen, Leftovers leftovers);

// Only the restore that the master has a record of.
void add_recorded_restore(Context& context, InstanceState& state);

}  // namespace redisctl::health
