// Finds the node that a recorder reads from, again and again, for as long as it runs.
#pragma once

#include "backup_store/backup_source.h"
#include "base/result.h"
#include "base/time.h"
#include "fleet/node.h"
#include "fleet/snapshot.h"
#include "observe/roles.h"
#include "session/context.h"

#include <memory>
#include <optional>

namespace redisctl {

// `source` and `snapshot` refer to a node of `seen`.
struct RecorderLink {
    Observation seen;
    BackupSource source = {};
    std::optional<fleet::Snapshot> snapshot = {};

    const InstanceState& state() const { return seen.state(); }
};

// Also makes the context's later observations find the same instance, even if the named host fails.
// Errors: those of observe() and choose_source().
Result<std::unique_ptr<RecorderLink>> find_recorder_source(Context& context, BackupFrom from,
                                                           std::optional<Millis> idle_timeout);

}  // namespace redisctl
