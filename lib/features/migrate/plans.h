// The plans that begin and end a migration; move_plan.h has the one between them. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "migrate/history.h"
#include "migrate/logins.h"
#include "migrate/sides.h"
#include "model/instance_state.h"
#include "net/endpoint.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct StartOptions {
    MasterauthChange masterauth_change = MasterauthChange::none;  // the target's temporary masterauth
    bool over_tls = false;                                        // the source listens with TLS
    bool other_password = false;                                  // the target's password differs from the source's
    bool second_password = false;                                 // it can accept the source's too
    std::vector<std::string> users = {};                          // the ACL users to copy
    std::vector<std::string> dropped_rules;                       // of those users
    bool copy_settings = false;
    std::optional<net::HostPort> copied_through = {};  // a Translation's address; nullopt: direct sync
    std::optional<net::HostPort> relay_address = {};   // relay address of the source; nullopt: direct
};
// The target becomes a replica of the source, which is masters.current.
changes::Plan plan_start(const InstanceState& state, const Sides& sides, const StartOptions& options);

// Detaches the target from the source, and empties it again. `own_logins`: the actions that restore each temporary
// masterauth.
changes::Plan plan_cancel(const InstanceState& state, const Sides& sides, const History& history,
                          const std::vector<changes::LogInAs>& own_logins);

// Detaches the source from the target, and leaves it read-only.
changes::Plan plan_finish(const InstanceState& state, const Sides& sides, const History& history,
                          const std::vector<changes::LogInAs>& own_logins);

}  // namespace redisctl::migrate
