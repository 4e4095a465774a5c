// Attaches one replica to the master again. The master's data replaces the replica's, so most checks are about the
// cases in which that would destroy data.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "runner/change.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::heal {

struct ResyncOptions {
    std::string node, operation;
    bool full = false;                   // force a full resync, even if a partial one is possible
    std::optional<Millis> timeout = {};  // until the link is up; nullopt: while the resync advances
    std::string directory = {};          // for the replica's divergent writes
};

// Sets the operation and the directory of `options` itself. A refusal is in the result.
// Errors: not_found, for an unknown node; those of the observation and the output.
Result<changes::Ended> resync_replica(Context& context, ResyncOptions options, changes::ChangeObserver& observer);

// The pure parts of resync_replica(). masters.current must be the only master that answers, try_logins() must have
// run, and options.node must be in `state`.
std::vector<changes::Check> resync_checks(const InstanceState& state, const ResyncOptions& options);
changes::Plan plan_resync(const InstanceState& state, const ResyncOptions& options);
// True if the replica is already linked to the master, and no full resync was requested.
bool is_attached(const InstanceState& state, const ResyncOptions& options);
// True if the replica has divergent writes, or a full resync would erase the only other copy of the data.
bool resync_risks_data(const InstanceState& state, const ResyncOptions& options);

}  // namespace redisctl::heal
