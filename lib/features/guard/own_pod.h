// The pod in which the guard itself runs.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "kube/client.h"
#include "kube/objects.h"

#include <optional>
#include <string>

namespace redisctl::guard {

struct OwnPod {
    std::string name, k8s_node;
    kube::OwnerReference owner;  // its controller, or else the pod itself
};

// nullopt if the guard does not run in a pod of this namespace. Errors: those of the API.
Result<std::optional<OwnPod>> read_own_pod(kube::Client& client, const Environment& environment, const std::string& ns);

}  // namespace redisctl::guard
