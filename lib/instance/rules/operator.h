// What the Spotahome operator's own objects add to the state that its pods give. Pure.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "kube/access_review.h"
#include "kube/spotahome.h"
#include "model/instance_state.h"

#include <string>
#include <vector>

namespace redisctl::rules {

// `spec`: that of the pods' RedisFailover, or why it could not be read (not_found: no such object or kind). Sets the
// system to the variant of "spotahome" that the spec describes, and adds findings for wrong counts and a stalled
// operator (redis-operator v1.2.4 operator/redisfailover/checker.go CheckAndHeal).
void add_failover_spec(InstanceState& state, const Result<kube::FailoverSpec>& spec);

// Replaces the hints for repairs that redisctl would refuse, because the operator elects the master.
void leave_repairs_to_operator(InstanceState& state);

// `deployments`: of the operator itself. None found: it may run elsewhere, so whether it runs is unknown.
void add_operator(InstanceState& state, const Result<std::vector<kube::Deployment>>& deployments);

// What the operator does in the namespace of a RedisFailover (the ClusterRole in its own manifests, v1.2.4).
std::vector<kube::Access> operator_access(const std::string& ns);
// `reviews`: the permissions of the operator's pods. Unknown results are ignored.
void add_operator_rights(InstanceState& state, const kube::Deployment& deployment,
                         const std::vector<kube::Review>& reviews);

}  // namespace redisctl::rules
