// More or fewer servers or Sentinels, by way of whoever owns their pods: a RedisFailover, a StatefulSet, a Deployment.
// The master leaves a pod that goes before it goes, and the Sentinels forget what is gone.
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

enum class Scaled { replicas, sentinels };

struct ScaleOptions {
    Scaled what = Scaled::replicas;
    int64_t count = 0;                   // pods of the owner
    std::vector<std::string> overrides;  // names of checks: "operator", and those of the switch
    Millis patience{300'000};            // until all pods are there, in sync and known
};

// What refuses it, or stops it, is in the result; the same again goes on from there. Errors: usage; those of the look
// and of the survey; output's own.
Result<changes::Ended> scale(Context& context, ScaleOptions options, changes::ChangeObserver& observer);

}  // namespace redisctl
