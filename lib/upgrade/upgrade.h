// `upgrade run`, `upgrade rollback` and `restart`: the same roll, to the image that is named, to the one of before, or
// with the one that is there.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/runner/change.h"
#include "changes/runner/observer.h"
#include "session/context.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl {

enum class UpgradeWay { forward, back, restart };

struct RollOptions {
    UpgradeWay way = UpgradeWay::forward;
    std::string image;                   // forward
    std::string container;               // that runs Redis; empty: the one that listens on its port
    std::string backup_directory;        // forward; empty: the current one
    std::vector<std::string> nodes;      // to restart; empty: all
    std::vector<std::string> overrides;  // names of checks, of the switch too
    Millis patience{300'000};            // for one pod to come back and catch up
    int64_t max_lag = 1 << 20;           // bytes; a replica that is further behind is not in sync
};

// What refuses it, or stops it, is in the result. Errors: usage; those of the look and of the survey; output's own.
Result<changes::Ended> change_image(Context& context, RollOptions options, changes::ChangeObserver& observer);

}  // namespace redisctl
