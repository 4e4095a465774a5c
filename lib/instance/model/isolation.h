// Keeps clients and replicas away from the initial master's pod while it may run as a second master. Pure.
//
// A selector cannot exclude a pod, so all other pods get a label, and the Services require it. In the headless Service
// that removes the DNS name which restarted replicas follow. Helm 3 keeps a key of a selector that its manifest lacks.
#pragma once

#include "kube/objects.h"
#include "model/instance_state.h"

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::model {

inline constexpr const char* admission_label = "redisctl.io/admitted";

inline bool requires_admission(const kube::Service& service) {
    return service.selector.contains(admission_label);
}

inline kube::Labels without_admission(kube::Labels selector) {
    selector.erase(admission_label);
    return selector;
}

// The headless Service that gives the pods their DNS names; nullptr if there is none.
inline const kube::Service* governing_service(const InstanceState& state) {
    const auto found = std::ranges::find_if(state.services, [&](const kube::Service& service) {
        return service.cluster_ip == "None" && std::ranges::count(state.pods, service.meta.name, &kube::Pod::subdomain);
    });
    return found == state.services.end() ? nullptr : &*found;
}

// Whether the pod has no DNS name for lack of the label. `pod` is nullptr if it does not exist.
inline bool is_isolated(const InstanceState& state, const kube::Pod* pod) {
    const kube::Service* governing = governing_service(state);
    const bool is_admitted = pod != nullptr && pod->meta.labels.contains(admission_label);
    return governing != nullptr && requires_admission(*governing) && !is_admitted;
}

// Whether an emergency failover has made this failed master start detached, as opposed to an unfinished operation.
inline bool has_started_detached(const InstanceState& state, const NodeState& node) {
    return node.is_replica() && redis::is_parked(*node.view) &&
           is_isolated(state, kube::pod_named(state.pods, node.pod));
}

}  // namespace redisctl::model
