// Records an instance's writes for as long as it is asked to, through outages of the storage and of the source.
// After a disconnection it continues the same recording by a partial resync from any suitable node; if none has the
// missing commands, it starts another recording with a new base. Without a duration, it does the same with the
// recording of an earlier run.
#pragma once

#include "backup_store/backup_save.h"
#include "backup_store/backup_source.h"
#include "base/result.h"
#include "base/time.h"
#include "session/context.h"

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

namespace redisctl {

struct RecorderSettings {
    std::optional<Millis> duration = {};  // from the end of the first base; nullopt: until a signal
    Millis segment = std::chrono::seconds(30);
    Millis new_base = std::chrono::hours(6);
    size_t buffer_bytes = 1u << 30;  // of commands that are not stored yet
    BackupFrom from = BackupFrom::best;
    // Called for the first source, and for each with another version than its predecessor.
    std::function<void(const redis::NodeView&)> on_new_version = {};
};

struct RecorderResult {
    std::vector<Saved> recordings;  // the oldest first; without a duration, only the last one
    std::optional<Error> gap;       // the last reason why some writes were not recorded
};

// Errors: only those before the first base is stored, as of save_rdb().
Result<RecorderResult> record_writes(Context& context, const SaveSettings& save, const RecorderSettings& settings);

}  // namespace redisctl
