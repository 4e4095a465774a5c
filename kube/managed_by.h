// Identifies, by labels and annotations, the GitOps controller that reverts an object to its source. Pure.
#pragma once

#include "kube/objects.h"

#include <string>

namespace redisctl::kube {

// "Argo CD application shop", "Flux Kustomization apps/shop", "Flux HelmRelease shop/redis"; empty if no known
// controller manages the object.
std::string managed_by(const Meta& meta);

// A plan note that says how to make the change permanent. `what`: "its selector".
std::string put_back_note(const std::string& object, const std::string& manager, const std::string& what);

}  // namespace redisctl::kube
