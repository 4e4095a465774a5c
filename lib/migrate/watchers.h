// Sentinels on either side. Those of the new system would promote one of its replicas as soon as its master follows
// another one, so they forget it for that time. Those of the old system name the master, wherever it is. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "health/facts.h"
#include "migrate/history.h"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::migrate {

// What each of those that watch this node would be told to watch it anew.
std::vector<changes::Monitor> watchers_of(const failover::Facts& facts, const std::string& node);

bool has_sentinel(const std::vector<changes::Monitor>& watchers, const std::string& name);

// At the end of the plan: each forgets what it watches.
void add_unwatching(changes::Plan& plan, const std::vector<changes::Monitor>& watchers);
// Each watches it again.
void add_watching(changes::Plan& plan, const std::vector<changes::Monitor>& watchers);

// Those that this command of the migration told to forget their master, and that are still there.
std::vector<changes::Monitor> told_to_forget(const failover::Facts& facts, const History& history,
                                             std::string_view command);

struct Councils {
    std::vector<changes::Monitor> old_ones;  // that watch facts.master
    std::vector<changes::Monitor> new_ones;  // all of the new system, be they watching or not
};
Councils councils_of(const failover::Facts& facts, const History& history);

// For the checks and the engine of a switch these are not there: the plan tells them by steps of its own.
void leave_out_sentinels(failover::Facts& facts, const std::function<bool(const fleet::Node&)>& is_left_out);

// Sentinels remember every replica that their master ever had, and make it one again when it says that it is a master.
// They forget it by a RESET, behind which they find the rest again within two seconds. nullopt: nobody watches.
std::optional<changes::Send> forget_replicas(const std::vector<changes::Monitor>& watchers);
// The same as a step, behind which none of them remembers these addresses, and they have their quorum again.
void add_forgetting(changes::Plan& plan, const std::vector<changes::Monitor>& watchers, const std::string& whom,
                    const std::vector<std::string>& addresses);

}  // namespace redisctl::migrate
