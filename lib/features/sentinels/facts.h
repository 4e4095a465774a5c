// The checks and steps that the plans of Sentinel changes share.
#pragma once

#include "base/time.h"
#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "model/sentinel_group.h"
#include "promotion/switch_options.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::sentinels {

using namespace failover;

// nullptr if the master that the Sentinels should monitor is unclear, or is not a node of the instance.
inline const NodeState* expected_master(const InstanceState& state) {
    return state.node(state.masters.expected);
}

// Checks that no Sentinel is in TILT mode or in a failover, and that the master answers as a master.
void check_stable(const InstanceState& state, std::vector<Check>& out);

// A SentinelIdle condition for each Sentinel that answers and watches the instance's master.
std::vector<Condition> stable_conditions(const InstanceState& state);

// The live nodes that this Sentinel must know: the master's replicas, and the other Sentinels that watch the master.
SentinelKnows live_nodes(const InstanceState& state, size_t sentinel, const std::string& master_name);

using SentinelValues = std::map<std::string, std::string>;

// The wanted settings that differ from the Sentinel's for this master. `before` receives their current values.
SentinelValues to_change(const redis::SentinelMaster& master, const SentinelValues& wanted, SentinelValues& before);

// Adds the step that changes the settings of a Sentinel that watches the master; its undo restores `before`. `to`
// extends the sentence "Set S: quorum 2.", for example with " to the values of the majority".
Step& add_settings_step(Plan& plan, const SentinelState& sentinel, const SentinelValues& settings,
                        const SentinelValues& before, std::string_view to = {});

// Adds the step that waits until a changed Sentinel has found the live nodes again.
Step& add_discovery_step(Plan& plan, const SentinelKnows& knows, Millis timeout);

// A plan without steps that names the instance, its master and its Sentinels.
Plan begin_sentinel_plan(const InstanceState& state, std::string command);

}  // namespace redisctl::sentinels
