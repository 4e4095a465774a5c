// The object to scale, and the checks for scaling it.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "kube/client.h"
#include "kube/ownership.h"
#include "kube/resource.h"
#include "model/instance_state.h"
#include "upgrade/scale.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

inline constexpr std::string_view operator_check = "operator";  // --override takes it

struct ScaleTarget {
    kube::Resource resource;
    std::string kind, object;       // "statefulset", "redis-node"
    std::string path, field;        // "/spec/redis/replicas", "redis.replicas"
    kube::OwnerReference workload;  // of the pods
    int64_t count = 0;              // now
    int64_t first_ordinal = 0;
    std::optional<kube::Owner> controller;  // would revert the number, and redisctl cannot patch it
    std::vector<std::string> notes;

    // How many of these nodes run in the workload's pods.
    int64_t count_of(const InstanceState& state, Scaled what) const;
    std::string name() const { return kind + " " + object; }
};

// Errors: refused, if the pods have no scalable owner, or the Sentinels run in the servers' pods; those of the API.
Result<ScaleTarget> find_scale_target(kube::Client& client, const InstanceState& state, const ScaleOptions& options);

std::vector<changes::Check> scale_checks(const InstanceState& state, const ScaleTarget& target,
                                         const ScaleOptions& options);

}  // namespace redisctl
