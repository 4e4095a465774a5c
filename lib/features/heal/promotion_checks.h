// Whether heal may promote a replica although a master that it cannot reach may exist. Pure.
#pragma once

#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "heal/diagnosis.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::heal {

// No node is a master, and one has a working link to a server outside the instance, which is assumed to be intended.
bool follows_external_master(const InstanceState& state);

// Without --keep, no replica is promoted while a node or an address that does not respond could be the master.
// `keep_hint`: how the user can choose a node anyway.
std::optional<Check> check_silent_nodes(const InstanceState& state, const HealInput& input,
                                        const std::string& keep_hint);

// Without --keep, a pod that has started as a master does not replace the promoted one while that does not respond.
std::optional<Check> check_designated_master(const InstanceState& state, const std::string& keep_hint);

// For the replica that the user keeps: the emergency failover's checks, for each master that may be unreachable.
std::optional<Check> check_promotion(const InstanceState& state, const NodeState& replica);

// The writes that a promotion gives up without saving them, because their server cannot be read.
std::vector<DivergentWrites> unreachable_writes(const InstanceState& state, const HealInput& input);

}  // namespace redisctl::heal
