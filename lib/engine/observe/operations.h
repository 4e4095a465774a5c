// The one reader of unfinished changes: this machine's journals, the instance's Lease, the master's records of a switch
// and of a restore, the annotation of a rollout, the names of the lock's connections, and the guard's record.
#pragma once

#include "changes/plan/journal.h"
#include "model/instance_state.h"
#include "observe/roles.h"
#include "session/context.h"

#include <cstdint>
#include <vector>

namespace redisctl::observe {

// Whether records are read that cost a request. INFO shows that a node has min-replicas-to-write, but not whether that
// is a fence or the user's own value. The connections and the guard's record are read only for an unhealthy instance.
enum class Leftovers : uint8_t {
    never,
    on_suspicion,  // not on a healthy instance whose nodes all have the setting
    always,
};

// Sets InstanceState::operations. The observation must have read the Leases.
void read_operations(Context& context, Observation& seen, Leftovers leftovers);

// The open journals of switches that a change from another machine has since replaced. They block nothing, and the next
// change closes them. Reads the Lease only if a switch has stopped on this machine.
std::vector<changes::Recorded> read_replaced_journals(Context& context, const InstanceState& state);

}  // namespace redisctl::observe
