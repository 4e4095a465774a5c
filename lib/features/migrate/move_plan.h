// Plans a migration's hand-over in either direction: a planned switch, plus the steps that two instances need. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "migrate/history.h"
#include "migrate/logins.h"
#include "migrate/services.h"
#include "migrate/watchers.h"
#include "model/instance_state.h"
#include "net/endpoint.h"
#include "promotion/switch_options.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct MoveInput {
    std::string operation;
    std::string target;        // follows masters.current, and takes its place
    Hint::Words target_flags;  // the flags that select the target's instance
    bool back = false;         // the target belongs to the old instance
    MasterauthChange masterauth_change =
        MasterauthChange::none;                  // temporary masterauth of masters.current, the future replica
    bool other_password = false;                 // the target has a different password
    std::optional<net::HostPort> relay_address;  // relay address of the target for masters.current; nullopt: direct
    bool across = false;                         // from one cluster to another, or between pods and plain hosts
    SentinelGroups groups;
    // The engine does not notify the old Sentinels. With a relay they cannot reach the new master, and stop monitoring
    // it. An operator resets its Sentinels at each reconciliation, so they may not know each other.
    bool old_ones_left_out = false;
    Routes routes;
    std::vector<std::string> next;  // sentences to print on success
};

// `state` contains only the Sentinels that the engine notifies.
changes::Plan plan_move(const InstanceState& state, const History& history, const MoveInput& input,
                        const failover::SwitchOptions& options);

}  // namespace redisctl::migrate
