// The plan of a migration's hand-over, there or back: a planned switch, and around it what two systems need. Pure.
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
    Hint::Words target_flags;           // that name its system
    bool back = false;                  // it is the old system's
    Lending lending = Lending::none;    // to facts.master, which follows then
    bool other_password = false;        // clients need another one at the target
    std::optional<net::HostPort> door;  // where facts.master finds the target; nullopt: it reaches it
    bool across = false;                // from one cluster to another, or between pods and plain hosts
    Councils councils;
    // The engine does not tell the old Sentinels. Behind a door they could not reach the new master, and forget it;
    // an operator resets its own at each look, so that they may not know each other.
    bool old_ones_left_out = false;
    Routes routes;
    std::vector<std::string> next;  // sentences for whom it has worked
};

// While a Sentinel promotes, what the others publish goes on in the old master's stream. The old system then needs a
// full copy, which an older server may not load, and the way back is closed. So the servers hand over by FAILOVER, and
// the Sentinels are told, wherever that can be: "sentinel-ahead"; else "sentinel".
std::string engine_beside_sentinels(const failover::Facts& facts, const std::string& target,
                                    const failover::SwitchOptions& options);

// `facts` have only the Sentinels that the engine tells.
changes::Plan plan_move(const failover::Facts& facts, const History& history, const MoveInput& input,
                        const failover::SwitchOptions& options);

}  // namespace redisctl::migrate
