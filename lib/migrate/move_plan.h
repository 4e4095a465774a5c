// Plans a migration's hand-over in either direction: a planned switch, plus the steps that two instances need. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "failover/switch_options.h"
#include "health/facts.h"
#include "migrate/history.h"
#include "migrate/logins.h"
#include "migrate/services.h"
#include "migrate/watchers.h"
#include "net/endpoint.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct MoveInput {
    std::string operation;
    std::string target;                 // follows facts.master, and takes its place
    Hint::Words target_flags;           // the flags that select the target's instance
    bool back = false;                  // the target belongs to the old instance
    Lending lending = Lending::none;    // temporary masterauth of facts.master, the future replica
    bool other_password = false;        // the target has a different password
    std::optional<net::HostPort> door;  // relay address of the target for facts.master; nullopt: direct
    bool across = false;                // from one cluster to another, or between pods and plain hosts
    Councils councils;
    // The engine does not notify the old Sentinels. With a relay they cannot reach the new master, and stop monitoring
    // it. An operator resets its Sentinels at each reconciliation, so they may not know each other.
    bool old_ones_left_out = false;
    Routes routes;
    std::vector<std::string> next;  // sentences to print on success
};

// Returns "sentinel-ahead" (FAILOVER, with the Sentinels notified) if possible, otherwise "sentinel". During a
// Sentinel's promotion, the other Sentinels keep publishing to the old master's stream. The old instance then needs a
// full resync, which an older server may be unable to load, and `migrate back` becomes impossible.
std::string engine_beside_sentinels(const failover::Facts& facts, const std::string& target,
                                    const failover::SwitchOptions& options);

// `facts` contains only the Sentinels that the engine notifies.
changes::Plan plan_move(const failover::Facts& facts, const History& history, const MoveInput& input,
                        const failover::SwitchOptions& options);

}  // namespace redisctl::migrate
