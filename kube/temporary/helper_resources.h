// The requests and limits of a helper pod that only runs redis-cli. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

namespace redisctl::kube {

// A container's `resources`, within the bounds of `limit_ranges`, a LimitRangeList. CPU and memory always have a
// request and a limit, because a quota rejects a pod without them. Ephemeral storage has them if the `server`'s
// resources do.
nlohmann::json small_resources(const nlohmann::json& limit_ranges, const nlohmann::json& server);

}  // namespace redisctl::kube
