// Waits for the initial full resync, which may take hours. Waiting is optional, and no lock is held meanwhile.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "migrate/sides.h"
#include "runner/memory_watch.h"
#include "session/context.h"

#include <optional>
#include <vector>

namespace redisctl::migrate {

// await_copy() reports progress until the target is in sync, or until Ctrl-C, which leaves the resync running.
// `followers`: the number of nodes that may sync from the source. Errors: timeout; refused, if the resync keeps
// restarting; conflict, if the target is a master again or runs out of memory (MEMORY_LIMIT); those of a node that
// stops responding.
enum class Copy { complete, left_alone };
Result<Copy> await_copy(Context& context, const fleet::Node& source, const fleet::Node& target, const Sides& sides,
                        int64_t followers, std::optional<Millis> timeout, changes::MemoryWatch& memory);

// The target's replicas lose their link when it loads the data, and each needs a full resync of its own. A switch
// before they have it would restart that resync, and leave the new master without a replica. Errors: timeout.
Result<Copy> await_replicas(Context& context, const fleet::Node& target, const std::vector<fleet::Node>& replicas,
                            std::optional<Millis> timeout, const Hint& diagnosis);

}  // namespace redisctl::migrate
