// The plans that begin and end a migration; move_plan.h has the one between them. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "health/facts.h"
#include "migrate/history.h"
#include "migrate/logins.h"
#include "migrate/sides.h"
#include "net/endpoint.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct StartOptions {
    Lending lending = Lending::none;         // to the target
    bool over_tls = false;                   // the source listens with TLS
    bool other_password = false;             // the target has another one than the source
    bool second_password = false;            // it can accept the source's too
    std::vector<std::string> users = {};     // that are copied
    std::vector<std::string> dropped_rules;  // of those users
    bool copy_settings = false;
    std::optional<net::HostPort> copied_through = {};  // a Translation; nullopt: the target copies by itself
    std::optional<net::HostPort> door = {};            // where the target finds the source; nullopt: it reaches it
};
// The target becomes a replica of the source, which is facts.master.
changes::Plan plan_start(const failover::Facts& facts, const Sides& sides, const StartOptions& options);

// The target leaves the source, empty as it was. `own_logins`: of those that have the other system's.
changes::Plan plan_cancel(const failover::Facts& facts, const Sides& sides, const History& history,
                          const std::vector<changes::LogInAs>& own_logins);

// The source leaves the target, and takes no writes any more.
changes::Plan plan_finish(const failover::Facts& facts, const Sides& sides, const History& history,
                          const std::vector<changes::LogInAs>& own_logins);

}  // namespace redisctl::migrate
