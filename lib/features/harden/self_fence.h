// The settings with which a master that is cut off from its replicas stops accepting writes.
#pragma once

#include "base/json_values.h"
#include "base/result.h"
#include "kube/client.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::harden {

// With one replica, each of its restarts would stop the writes.
std::optional<Error> why_no_self_fence(const InstanceState& state);

// Whether every server that responds has such settings. Requires Depth::details.
bool has_self_fence(const InstanceState& state);

// What it does, and its price.
std::string self_fence_explanation();

// A server's arguments with the two settings. A stricter min-replicas-to-write among them stays.
std::vector<std::string> with_self_fence(std::vector<std::string> flags);

struct FenceFile {
    std::string destination;  // "the Helm values"
    Json values;              // null if `text` is for redis.conf
    std::string text;
};

// The settings alone, for an instance that gets no other values. `client` is nullptr on plain hosts.
Result<FenceFile> self_fence_file(kube::Client* client, const InstanceState& state);

}  // namespace redisctl::harden
