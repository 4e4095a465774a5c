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

struct CopyRoute {
    const fleet::Node& source;
    const fleet::Node& target;
    // The target's replicas lose their link when it loads the data, and each needs a full resync of its own. A switch
    // before they have it would restart that resync, and leave the new master without a replica.
    std::vector<fleet::Node> replicas;
    int64_t followers;  // the number of nodes that may sync from the source
    Hint diagnosis;     // of the new instance's replication
};

enum class Copy { complete, left_alone };

// Reports progress until the target and its replicas are in sync, or until Ctrl-C, which leaves the resync running.
// Errors: timeout; refused, if a resync keeps restarting; conflict, if the target is a master again or a node runs out
// of memory (MEMORY_LIMIT); those of a node that stops responding.
Result<Copy> await_copy(Context& context, const CopyRoute& route, const Sides& sides, std::optional<Millis> timeout,
                        changes::MemoryWatch& memory);

}  // namespace redisctl::migrate
