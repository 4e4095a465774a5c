// Brings back a pod that cannot start because of a damaged AOF or RDB. Original files are deleted only on request.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::rebuild {

struct RebuildOptions {
    std::string node;
    bool repair = false;              // repair a copy of the AOF instead of syncing from the master
    bool discard_files = false;       // delete the damaged files instead of keeping them
    std::string image = {};           // of the ephemeral containers; empty: the server's
    std::string data_directory = {};  // empty: detect it
    std::vector<std::string> overrides = {};
    std::optional<Millis> timeout = {};  // for each wait
};

// A refusal is in the result. Errors: usage; not_found, for an unknown node; those of the observation and the output.
Result<changes::Ended> rebuild_pod(Context& context, const RebuildOptions& options, changes::ChangeObserver& observer);

}  // namespace redisctl::rebuild
