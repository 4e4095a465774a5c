// Scales servers or Sentinels through the owner of their pods: a RedisFailover, a StatefulSet or a Deployment. Moves
// the master off a pod before it is removed, and makes the Sentinels forget the removed pods.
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

enum class Scaled { replicas, sentinels };

struct ScaleOptions {
    Scaled what = Scaled::replicas;
    int64_t count = 0;                   // pods of the owner
    std::vector<std::string> overrides;  // names of checks: "operator", and those of the switch
    std::optional<Millis> timeout = {};  // until all pods are there, in sync and known
};

// A refusal or a failure is in the result; repeating the command resumes. Errors: usage; those of the observation and
// the output.
Result<changes::Ended> scale(Context& context, ScaleOptions options, changes::ChangeObserver& observer);

}  // namespace redisctl
