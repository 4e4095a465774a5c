// Behind a restore: does the master hold what was restored, and do its replicas hold the same?
#pragma once

#include "base/error.h"
#include "restore/checks.h"
#include "restore/replay.h"
#include "restore/target.h"
#include "session/context.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl {

struct ReplicaCompared {
    bool caught_up = false;       // it has applied all that the master had written when the last key was restored
    std::optional<int64_t> keys;  // nullopt: it does not answer
    std::optional<bool> same;     // as the master, in every database; nullopt also if clients wrote in between
};

struct Compared {
    KeyCounts after;      // of the master
    int64_t missing = 0;  // fewer keys than were restored, apart from expired ones
    int64_t more = 0;     // others wrote them meanwhile; not known of a merge
    std::map<std::string, ReplicaCompared> replicas;
    std::optional<Error> error;   // the master was changed, or does not respond
    std::vector<Error> warnings;  // about replicas
};

struct ReplicaWait {
    std::optional<Millis> timeout;        // without it, a resync is awaited while it advances
    std::set<std::string> unlinked = {};  // since before the restore; they are not awaited while that lasts
};

// `before`: what the master said before the restore.
Compared compare_restored(Context& context, const fleet::Node& master, const std::vector<const fleet::Node*>& replicas,
                          const RestoreTarget& before, const Replayed& replayed, RestoreMode mode,
                          const ReplicaWait& replica_wait);

}  // namespace redisctl
