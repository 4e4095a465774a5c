// The names that --from and --avoid accept: a node, or a Kubernetes node as NAME, node/NAME or k8s-node/NAME.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "promotion/switch_options.h"
#include "session/context.h"

#include <string>
#include <string_view>

namespace redisctl::failover {

// "worker-1" for "worker-1", "node/worker-1" and "k8s-node/worker-1".
std::string k8s_node_name(std::string_view typed);

// "k8s-node/worker-1"
std::string k8s_node_selector(std::string_view name);

// Whether `selector`, as resolve_node_names() leaves it, includes the master.
bool selects_master(const InstanceState& state, const std::string& selector);

// Rewrites options.from and options.avoid to node names and k8s-node/NAME. A Kubernetes node in --from is also avoided,
// and one without a pod of the instance is dropped from --avoid. Errors: not_found; those of the API.
Result<void> resolve_node_names(Context& context, const InstanceState& state, SwitchOptions& options);

// False if the user may not read Kubernetes nodes. Errors: not_found; those of the API.
Result<bool> verify_k8s_node(Context& context, const std::string& name);

}  // namespace redisctl::failover
