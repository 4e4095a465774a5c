// The pod that a chart makes the master at every start, whoever is the master now.
#pragma once

#include "fleet/node.h"
#include "model/instance_state.h"

#include <string>
#include <string_view>

namespace redisctl::model {

// Set on the Services while the master is not on the pod that its chart starts as master. The value is a sentence that
// begins with the master's pod.
inline constexpr const char* drift_annotation = "redisctl.io/drift";

// Whether the chart names a first master, and no Sentinels choose one. A hardened release still has one.
bool has_initial_master(const InstanceState& state);

// The pod with ordinal 0, or the one that is labelled as the master's component. Empty where the system has no home,
// where Sentinels run, and while no pod has that label.
std::string initial_master_pod(const InstanceState& state, std::string_view system);

// The initial master pod if it starts as the master. Empty on a hardened release, where no pod does.
std::string home_pod(const InstanceState& state, std::string_view system);

// Whether the chart gives each pod a fixed role at every start, which undoes a failover.
bool assigns_fixed_roles(const InstanceState& state);

// app.kubernetes.io/component says master (or primary, as newer charts do). It is a name that never moves.
bool has_master_component(const kube::Labels& labels);

}  // namespace redisctl::model
