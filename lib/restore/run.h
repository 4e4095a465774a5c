// The steps of a restore: safety backup, deleting the keys, writing those of the backup, and comparing.
#pragma once

#include "changes/runner/task.h"
#include "restore/checks.h"
#include "restore/journal.h"
#include "restore/result.h"
#include "session/look.h"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct RestoreJob {
    // Lines to paste: what continues it when it is stopped, and what sends the whole file again.
    std::string continue_command, again;
    std::function<std::string(const std::string& path)> undone_by;  // the same, for the safety backup at this path
    std::optional<StoppedRestore> stopped;                          // the one that this one continues
    std::optional<GoingOn> going_on;                                // nullopt: it begins at its first step
    const Look* seen = nullptr;
    const fleet::Node* master = nullptr;
    // Those of a snapshot are known only after the tasks that fetch it have run.
    std::optional<RestoreFile> file;
    std::optional<RestoreTarget> target;
    RestoreMode mode = RestoreMode::into_empty;
    std::string safety_dir;   // empty: no safety backup is made
    Millis patience{60'000};  // for replicas, at the end
};

// All arguments must outlive the tasks.
std::vector<changes::Task> restore_tasks(Context& context, const RestoreJob& job, RestoreResult& result);

}  // namespace redisctl
