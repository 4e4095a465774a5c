// Kubernetes manifests that give clients an address: HAProxy in front of an instance, or one Service per pod. Pure.
#pragma once

#include "base/result.h"
#include "client_config/haproxy_generate.h"
#include "client_config/upstream.h"
#include "model/services.h"

#include <string>

namespace redisctl::clients {

struct HaproxyDeployment {
    std::string image, service_type;
    const fleet::SecretRef* password = nullptr;  // where the nodes' password is; nullptr: unknown
};

// A Service for each pod of a StatefulSet that has no DNS name, as YAML. Their names replace the IPs in `upstream`.
std::string name_pods_by_services(const InstanceState& state, Upstream& upstream);

// A ConfigMap with `config`, a Deployment and a Service, as YAML. They refer to Secrets, and contain no password.
std::string haproxy_manifests(const InstanceState& state, const Upstream& upstream, const HaproxyWish& options,
                              const std::string& config, const HaproxyDeployment& deployment);

// One Service for each Redis or Sentinel pod of a StatefulSet, as YAML. Errors: refused, if there is no such pod.
Result<std::string> per_pod_services(const InstanceState& state, const std::string& service_type);

}  // namespace redisctl::clients
