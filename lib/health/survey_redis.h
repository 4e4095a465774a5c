// Gathers what the nodes of one instance know: two rounds of questions, a few PINGs between them, and a last look.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/fleet.h"
#include "health/facts.h"
#include "net/loop.h"

#include <string>

namespace redisctl::failover {

// Fills facts.nodes and facts.master; facts.instance and facts.picture are there. The fleet keeps its connections: a
// PING that had to connect first would say nothing about the server. Each round waits for the slowest node, for at most
// 3 s, as long as an emergency wants to wait for evidence. Errors: interrupted; a dead node is a fact.
// `client_name`: of our own connections; others that are named like an operation belong to another run.
Result<void> survey_redis(net::Loop& loop, fleet::Fleet& fleet, Facts& facts, const std::string& client_name,
                          Deadline deadline);

// admits_master and admitted_by_master once more, for a master that was chosen since. Errors: interrupted.
Result<void> survey_logins(fleet::Fleet& fleet, Facts& facts, Deadline deadline);

}  // namespace redisctl::failover
