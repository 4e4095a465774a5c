// Deletes keys with SCAN and UNLINK, for servers that disable FLUSHALL and FLUSHDB, as Bitnami's charts do.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "runner/task_run.h"
#include "session/context.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace redisctl {

struct KeysToUnlink {
    std::optional<int64_t> database = {};  // nullopt: all
    std::set<std::string> spared = {};
};

// Not atomic: a key that a client writes meanwhile may stay. `has_sent` is set before the first UNLINK.
// Errors: those of the connection, the server and the lock.
Result<void> unlink_keys(Context& context, const fleet::Node& master, const KeysToUnlink& keys, changes::TaskRun& run,
                         bool& has_sent);

}  // namespace redisctl
