// Finds externally reachable addresses: load balancers, external IPs, node ports, and hostNetwork pods. Pure.
#pragma once

#include "model/services.h"

#include <string>
#include <vector>

namespace redisctl::clients {

// The external addresses of a Service port, most stable first: a load balancer outlives a Kubernetes node. `behind`:
// the names of the nodes that the Service routes to. A node port uses their host IPs, so that it also works with
// externalTrafficPolicy: Local.
std::vector<net::HostPort> ways_into(const kube::Service& service, uint16_t port, const InstanceState& state,
                                     const std::vector<std::string>& behind);

// The external addresses of one pod's Redis or Sentinel port, from the Services that route only to that pod.
std::vector<net::HostPort> ways_to_node(const fleet::Node& node, const InstanceState& state);

// Whether an external client reaches the node at `reported`, the address that Redis or a Sentinel reports. A name
// outside the cluster's DNS cannot be verified, and is assumed to work.
bool works_outside(const net::HostPort& reported, const fleet::Node& node, const std::vector<net::HostPort>& ways);

}  // namespace redisctl::clients
