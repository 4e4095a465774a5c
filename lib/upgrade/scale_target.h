// Whose number of pods is changed, and what has to hold for it.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "health/facts.h"
#include "kube/client.h"
#include "kube/resource.h"
#include "upgrade/scale.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

inline constexpr std::string_view operator_check = "operator";  // --override takes it

struct ScaleTarget {
    kube::Resource resource;
    std::string kind, object;  // "statefulset", "redis-node"
    std::string path, field;   // "/spec/redis/replicas", "redis.replicas"
    std::string pods;          // how their names begin, without the last "-"
    int64_t count = 0;         // now
    std::vector<std::string> notes;

    std::string name() const { return kind + " " + object; }
};

// Errors: refused, where the pods belong to nobody who counts them, or the Sentinels to the servers' pods; those of the
// API.
Result<ScaleTarget> find_scale_target(kube::Client& client, const failover::Facts& facts, Scaled what);

std::vector<changes::Check> scale_checks(const failover::Facts& facts, const ScaleTarget& target,
                                         const ScaleOptions& options);

}  // namespace redisctl
