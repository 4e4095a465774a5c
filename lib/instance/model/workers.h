// What a failed Kubernetes node, or the deletion of a pod, means for an instance. Pure.
#pragma once

#include "model/instance_state.h"

#include <string>

namespace redisctl::model {

// The master responds, but Kubernetes takes it out of its Services, or soon will. A planned failover ends that.
bool is_stranded_master(const NodeState& node);

// redisctl has had no path to the node, so its silence is no evidence.
bool has_no_path(const NodeState& node);

// Whether the replica follows the pod's DNS name or a Service, which leads nowhere while the pod is not Ready.
bool has_lost_route_to(const InstanceState& state, const NodeState& replica, const NodeState& master);

// The node that is the master or was the last one, by the nodes, the Sentinels, or else the Services; nullptr if none.
const NodeState* presumed_master(const InstanceState& state);

// "Kubernetes node n1 has been NotReady since …". Requires a failed worker.
std::string describe_worker(const fleet::Node& node);

}  // namespace redisctl::model
