// Predicts the objects that manifests would create, in the form in which they are read from a live cluster. Pure.
#pragma once

#include "kube/manifests.h"
#include "kube/network_policy.h"
#include "kube/objects.h"

#include <string>
#include <vector>

namespace redisctl::kube {

struct Scaler {
    std::string name, ns, target;  // a HorizontalPodAutoscaler, and the workload that it scales
};

struct PlannedObjects {
    std::vector<Pod> pods;  // of the StatefulSets, running and ready; of a large one the first 50
    std::vector<Service> services;
    std::vector<EndpointSlice> slices;  // as their controller would make them
    std::vector<NetworkPolicy> policies;
    std::vector<Scaler> scalers;
};

// `ns`: the namespace for manifests that specify none.
PlannedObjects planned_objects(const std::vector<Manifest>& manifests, const std::string& ns);

}  // namespace redisctl::kube
