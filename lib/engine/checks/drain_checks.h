// Whether an instance survives the drain of a Kubernetes node once its master has left that node. Pure.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "model/instance_state.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::drain {

namespace check_names {
inline constexpr const char* master = "master";
inline constexpr const char* replica_elsewhere = "replica-elsewhere";
inline constexpr const char* remaining_replicas = "remaining-replicas";
inline constexpr const char* remaining_sentinels = "remaining-sentinels";
inline constexpr const char* guard = "guard";
inline constexpr const char* node_name = "node-name";
}  // namespace check_names

// All of them can be overridden.
const std::vector<std::string_view>& drain_check_names();

// A connected replica whose pod is not being deleted.
bool is_lasting_replica(const NodeState& node);

bool has_pod_on(const InstanceState& state, const std::string& k8s_node);
bool has_master_on(const InstanceState& state, const std::string& k8s_node);

// Whether the master runs on the Kubernetes node, and has a connected replica on another one.
bool can_move_master(const InstanceState& state, const std::string& k8s_node);

std::vector<changes::Check> drain_checks(const InstanceState& state, const std::string& k8s_node,
                                         const Result<bool>& guard_runs);

}  // namespace redisctl::drain
