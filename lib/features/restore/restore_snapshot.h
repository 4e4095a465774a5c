// The keys of a VolumeSnapshot written back to the master: a temporary server loads a copy of it first.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "restore/restore.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <optional>
#include <string>

namespace redisctl {

struct SnapshotRestoreOptions {
    std::string snapshot;             // of the instance's namespace
    std::string storage_class;        // of the temporary volume; empty: that of the snapshot's
    std::optional<Millis> load_wait;  // for the temporary server
    RestoreOptions restore;
};

// Errors: refused, before anything is made; those of the observation, of TemporaryServer and of restore_backup().
Result<changes::Ended> restore_snapshot(Context& context, const SnapshotRestoreOptions& options,
                                        changes::ChangeObserver& observer);

}  // namespace redisctl
