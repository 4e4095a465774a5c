// The backup with which a restore can be undone.
#pragma once

#include "backup_store/backup_save.h"
#include "changes/plan/check.h"
#include "runner/task.h"
#include "session/context.h"

#include <string>

namespace redisctl {

changes::Check check_safety_directory(Context& context, const std::string& directory);

// The caller adds `run`.
changes::Task safety_backup_task(const std::string& directory);

// Saves every write that the master has acknowledged by now, from a replica if that has them in time. Returns the path.
// Errors: those of choose_source() and save_rdb(); refused (BACKUP_OUTDATED).
Result<std::string> save_safety_backup(Context& context, const InstanceState& state, SaveSettings settings,
                                       changes::TaskRun& run);

}  // namespace redisctl
