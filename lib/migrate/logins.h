// Each side follows the other at some time, and each may have its own password. A master does not use its masterauth,
// so the other side's password is borrowed there and given back. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "health/facts.h"
#include "redis/connection.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

enum class Lending {
    none,      // it is let in by what it has
    to_empty,  // it has no masterauth now
    to_own,    // it has its own system's password there
    refused,   // what it has there could not be given back
};

// `replica` is to follow `master`. `admitted`: was it tried, and let in? `own`: how we log in at the replica.
Lending lending_to(const failover::NodeFacts& replica, const std::optional<Result<void>>& admitted,
                   const std::optional<redis::Login>& own);

// At the end of the plan: the replica logs in as we do at `master`; nothing where it needs nothing.
void add_lending(changes::Plan& plan, Lending lending, const std::string& replica, const std::string& master);

// Sentinels of the old system have one password for all that they watch. So the new system, all of `nodes`, accepts
// that of `source` beside its own until the migration is over; an action that takes it back is passed over where it is
// gone.
void add_second_password(changes::Plan& plan, const std::vector<std::string>& nodes, const std::string& source);
void add_one_password(changes::Plan& plan, const std::vector<std::string>& nodes, const std::string& source);

// An operator makes all of its nodes follow the master itself. So these log in as we do at
// `master`, and as at `before` when that is undone.
void add_followers_login(changes::Plan& plan, const std::vector<std::string>& replicas, const std::string& master,
                         const std::string& before);

// What gives the replica's own back, whatever it was lent since; nothing where it has only its own.
std::optional<changes::LogInAs> giving_back(const failover::NodeFacts& replica, const std::string& name,
                                            const std::optional<redis::Login>& own,
                                            const std::optional<redis::Login>& others);

}  // namespace redisctl::migrate
