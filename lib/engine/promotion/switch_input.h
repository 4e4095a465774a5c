// Derives the participants of a switch and their addresses from the instance state and the chosen candidate.
#pragma once

#include "model/instance_state.h"
#include "promotion/planner.h"

#include <cstddef>
#include <string>
#include <vector>

namespace redisctl::failover {

// `target` is a node of `state`; the old master may have no view (an emergency).
SwitchInput switch_input_for(const InstanceState& state, const std::string& target);

// A plan that leaves `to` the master that it is, or makes it one: instance, addresses, run ids and counters are there.
// An empty `to`: nobody is chosen yet.
Plan begin_plan(const InstanceState& state, std::string command, const std::string& to);

// One node, as the others know it: masters.current is the one that lists it.
SwitchNode switch_node_for(const InstanceState& state, size_t index);

// The labels by which the pod of `old` is called master, as they are to be when `target` is the one. None of them is
// in an owner's selector.
std::vector<MovedLabel> labels_to_move(const InstanceState& state, size_t old, size_t target);

// Services that lead to the master by their selector: to what they must select for the new master's pod. Those that a
// controller owns are left alone; a sentence in `notes` says so.
std::vector<MovedService> services_to_move(const InstanceState& state, const std::string& new_pod,
                                           std::vector<std::string>& notes);

}  // namespace redisctl::failover
