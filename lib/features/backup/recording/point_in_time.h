// Which recording can restore a given second. Times are Unix seconds.
#pragma once

#include "backup_store/find.h"
#include "backup_store/manifest.h"
#include "base/result.h"

#include <cstdint>

namespace redisctl::backup {

// The delay that contains `time`; nullptr if there is none.
const Delay* delay_at(const Manifest& recording, int64_t time);

// `chosen`; or, if `latest` has older backups, the newest recording of the same instance that covers `time`. A backup
// without timestamps is returned as it is. Errors: refused (NOT_COVERED, BEFORE_BASE), with the times that are covered;
// those of the storage.
Result<Named> recording_at(const Named& chosen, const Named& latest, int64_t time);

}  // namespace redisctl::backup
