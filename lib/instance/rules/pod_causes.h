// The causes of a pod's failure that Kubernetes knows. They come before the symptoms that the servers show. Pure.
#pragma once

#include "rules/findings.h"

#include <string>

namespace redisctl::rules {

// The container of this process, if it has not become ready since the kernel killed it for its memory; else nullptr.
const kube::ContainerStatus* oom_killed_container(const InstanceState& state, const fleet::Node& node);

// "pod redis-0 was OOMKilled", that its image is missing, or why it is not scheduled; otherwise empty.
std::string kubernetes_cause(const InstanceState& state, const fleet::Node& node);

// OOM_KILLED.
void find_oom_kills(Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
