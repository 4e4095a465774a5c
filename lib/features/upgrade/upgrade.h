// `upgrade run`, `upgrade rollback` and `restart`: one rolling update, to the given, the previous or the current image.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <cstdint>
#include <optional>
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
    bool only_outdated = false;          // to restart: the pods whose StatefulSet has a newer template
    std::vector<std::string> overrides;  // names of checks, of the switch too
    std::optional<Millis> timeout = {};  // for one pod to come back and catch up
    int64_t max_lag = 1 << 20;           // bytes; a replica that is further behind is not in sync
};

// A refusal or a failure is in the result. Errors: usage; those of the observation and the output.
Result<changes::Ended> change_image(Context& context, RollOptions options, changes::ChangeObserver& observer);

}  // namespace redisctl
