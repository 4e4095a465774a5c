// The labels that tell a pod's role: which there are, what they say, and what they ought to say. isMaster is
// moved by Bitnami's container kubectl-shared within seconds, redisfailovers-role by the Spotahome operator within 30 s.
#pragma once

#include "fleet/node.h"
#include "model/instance_state.h"

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

// Keys that move with the role. app.kubernetes.io/component=master is a name that never moves, so it is none.
inline constexpr std::array<std::string_view, 6> role_label_keys = {
    "isMaster", "isPrimary", "redisfailovers-role", "redis-role", "role", "app.kubernetes.io/role"};

// Those of role_label_keys that may be changed on the pods of this instance (routes.h).
std::vector<std::string_view> movable_role_keys(const InstanceState& state);

// "isMaster=true", the first that names a role; empty when none does.
std::string role_label(const kube::Labels& labels, std::span<const std::string_view> keys = role_label_keys);
// Does the label call its pod master? nullopt when it is empty.
std::optional<bool> says_master(std::string_view role_label);

// A label that says something else than its pod's Redis says of itself.
struct WrongLabel {
    std::string pod, node, key;
    std::string from, to;  // empty: absent
    bool is_master;        // what the node is

    bool operator==(const WrongLabel&) const = default;
};

// Of every role label that a pod of the instance has or a Service of it selects by. A pod is left alone where its Redis
// did not answer, and a replica without the label where no Service of replicas needs it: charts leave it out there.
std::vector<WrongLabel> wrong_labels(const InstanceState& state);

// Services that lead to the master by this label; by their names.
std::vector<std::string> services_led_by(const InstanceState& state, std::string_view key);

}  // namespace redisctl::model
