// What replication does not carry, and clients would miss: ACL users, and the settings that they notice. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "migrate/history.h"
#include "migrate/sides.h"
#include "model/instance_state.h"

#include <array>
#include <string>
#include <vector>

namespace redisctl::migrate {

// Above these numbers of elements, a collection leaves its compact encoding. The names with "ziplist" work in all
// versions.
inline constexpr std::array compact_encoding_limits{"hash-max-ziplist-entries", "zset-max-ziplist-entries",
                                                    "set-max-intset-entries", "set-max-listpack-entries"};

// Appends steps that copy these from the source to all nodes of the new instance.
void add_users(changes::Plan& plan, const InstanceState& state, const Sides& sides,
               const std::vector<std::string>& users, const std::vector<std::string>& dropped_rules);
void add_client_settings(changes::Plan& plan, const InstanceState& state, const Sides& sides);
// Reverts the copied users and settings on the new instance.
void add_disinheriting(changes::Plan& plan, const History& history);

// The state as it will be after add_client_settings(), for the checks.
InstanceState with_client_settings(InstanceState state, const Sides& sides);

}  // namespace redisctl::migrate
