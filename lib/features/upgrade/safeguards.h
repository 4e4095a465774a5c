// What stops an upgrade early: a new version that cannot be rolled back while there is no backup, and an image that
// cannot be pulled.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "redis/rdb_version.h"
#include "runner/task.h"
#include "session/context.h"
#include "upgrade/rolling_update.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

inline constexpr const char* backup_check = "backup";

// The release that an image's name suggests: {"valkey", "8.1.3"} for "valkey/valkey:8.1.3-alpine". nullopt if its tag
// has no version. The result points into `image`.
std::optional<redis::Release> release_in_tag(std::string_view image);

class RollbackSafeguard {
  public:
    // `directory`: where the backups are; empty: the current one. `is_waived`: --override backup.
    RollbackSafeguard(Context& context, std::string directory, bool is_waived);

    // If the image's tag suggests a version whose files the master may not load: the check for a recent backup.
    std::optional<changes::Check> check_tag(const InstanceState& state, const std::string& image) const;

    // A tag may say nothing, or be wrong. So each task that replaces a pod or moves the master first makes the same
    // check with the version that a replaced pod reports. `job` and this object must outlive the tasks.
    void protect(std::vector<changes::Task>& tasks, const RollJob& job) const;

  private:
    changes::Check check(const InstanceState& state, const redis::Release& from, const redis::Release& to) const;
    Result<void> check_replaced_pods(const RollJob& job) const;

    Context& context_;
    const std::string directory_;
    const bool is_waived_;
};

// Why a pod with the new image cannot start, as of job.seen; nullopt if none has failed to pull it.
// Pods whose uid is in `ignored` do not count.
std::optional<Error> image_pull_failure(const RollJob& job, const std::vector<std::string>& ignored);

}  // namespace redisctl
