// The Sentinels of both instances. The new instance's would fail over as soon as its master becomes a replica, so they
// stop monitoring it meanwhile. The old instance's report the current master in either instance. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "migrate/history.h"
#include "model/instance_state.h"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::migrate {

// For each Sentinel that monitors this node, the Monitor action that recreates its configuration.
std::vector<changes::Monitor> watchers_of(const InstanceState& state, const std::string& node);

bool has_sentinel(const std::vector<changes::Monitor>& watchers, const std::string& name);

// Appends a SENTINEL REMOVE step for each Sentinel.
void add_unwatching(changes::Plan& plan, const std::vector<changes::Monitor>& watchers);
// Appends a SENTINEL MONITOR step for each Sentinel.
void add_watching(changes::Plan& plan, const std::vector<changes::Monitor>& watchers);

// The Sentinels that `command` sent SENTINEL REMOVE to, and that still exist.
std::vector<changes::Monitor> sentinels_to_reset(const InstanceState& state, const History& history,
                                                 std::string_view command);

struct SentinelGroups {
    std::vector<changes::Monitor> old_ones;  // the old instance's Sentinels that monitor masters.current
    std::vector<changes::Monitor> new_ones;  // all Sentinels of the new instance, monitoring or not
};
SentinelGroups sentinel_groups_of(const InstanceState& state, const History& history);

// Hides these Sentinels from the checks and the engine of a switch. The plan reconfigures them in separate steps.
void leave_out_sentinels(InstanceState& state, const std::function<bool(const fleet::Node&)>& is_left_out);

// Sentinels remember every former replica of their master, and reattach it if it reports the role master. SENTINEL
// RESET clears that list; they rediscover the remaining nodes within two seconds. nullopt if `watchers` is empty.
std::optional<changes::Send> forget_replicas(const std::vector<changes::Monitor>& watchers);
// forget_replicas() as a step that waits until no Sentinel lists these addresses and the quorum is restored.
void add_forgetting(changes::Plan& plan, const std::vector<changes::Monitor>& watchers, const std::string& whom,
                    const std::vector<std::string>& addresses);

}  // namespace redisctl::migrate
