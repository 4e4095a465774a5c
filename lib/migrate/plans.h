// The plans of a migration: follow, hand over, let go. Pure. Until the hand-over all is undone, behind it another
// hand-over goes back.
#pragma once

#include "base/time.h"
#include "failover/switch_options.h"
#include "health/facts.h"
#include "migrate/logins.h"
#include "migrate/sides.h"
#include "net/endpoint.h"
#include "operations/plan.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct StartOptions {
    Lending lending = Lending::none;                   // to the target
    bool over_tls = false;                             // the source listens with TLS
    bool other_password = false;                       // the target has another one than the source
    std::optional<net::HostPort> copied_through = {};  // a Translation; nullopt: the target copies by itself
    std::optional<net::HostPort> door = {};            // where the target finds the source; nullopt: it reaches it
};
// The target becomes a replica of the source, which is facts.master.
failover::Plan plan_start(const failover::Facts& facts, const Sides& sides, const StartOptions& options);

struct MoveInput {
    std::string command, operation;
    std::string target;               // follows facts.master, and takes its place
    Lending lending = Lending::none;  // to facts.master, which follows then
    bool other_password = false;      // clients need another one at the target
    std::vector<std::string> next;    // sentences for whom it has worked
    // Where the old master finds the target; nullopt: it reaches it. Its Sentinels do not either, so they forget it,
    // and watch it again after the way back.
    std::optional<net::HostPort> door = {};
    std::vector<failover::Monitor> forgetting = {}, watching_again = {};
};
// While a Sentinel promotes, what the others publish goes on in the old master's stream. The old system then needs a
// full copy, which an older server may not load, and the way back is closed. So the servers hand over by FAILOVER, and
// the Sentinels are told, wherever that can be: "sentinel-ahead"; else "sentinel".
std::string engine_beside_sentinels(const failover::Facts& facts, const std::string& target,
                                    const failover::SwitchOptions& options);
failover::Plan plan_move(const failover::Facts& facts, const MoveInput& input, const failover::SwitchOptions& options);

// The target leaves the source, empty as it was. `own_watchers`: Sentinels of the target that watch it again; `back`:
// what each side had to log in with.
failover::Plan plan_cancel(const failover::Facts& facts, const Sides& sides,
                           const std::vector<failover::Monitor>& own_watchers, std::vector<failover::Action> back,
                           bool lent_password);

// The source leaves the target, and takes no writes any more.
failover::Plan plan_finish(const failover::Facts& facts, const Sides& sides,
                           const std::vector<failover::Monitor>& own_watchers, std::vector<failover::Action> back,
                           bool lent_password);

}  // namespace redisctl::migrate
