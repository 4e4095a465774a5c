// Settings that a system has only while it follows the other one. It gets its own back when it takes the writes, and
// when the migration ends. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "health/facts.h"
#include "migrate/history.h"

#include <string>

namespace redisctl::migrate {

// Each adds steps at the end of the plan, and none where all is as it has to be.

// The node speaks TLS to its master, or not.
void add_replication_tls(changes::Plan& plan, const failover::Facts& facts, const std::string& node, bool tls);
// No Sentinel of the other system promotes a node of this one's system: that would be a move without any check.
void add_barring(changes::Plan& plan, const failover::Facts& facts, const std::string& node);
// For all of this node's system.
void add_own_settings(changes::Plan& plan, const failover::Facts& facts, const History& history,
                      const std::string& node);

}  // namespace redisctl::migrate
