// For how long the master can be blocked before it is replaced.
#pragma once

#include "base/time.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <optional>
#include <string_view>

namespace redisctl {

// The shortest down-after-milliseconds; nullopt if no Sentinel reports one.
std::optional<Millis> sentinel_stall_limit(const InstanceState& state);

// The shortest stall that can fail a container's liveness probe often enough for a restart; nullopt if none can.
std::optional<Millis> liveness_stall_limit(std::string_view pod_json, std::string_view container);
// If the pod cannot be read again, the timeout of the probe is the limit.
std::optional<Millis> read_liveness_stall_limit(Context& context, const InstanceState& state,
                                                const fleet::Node& master);

}  // namespace redisctl
