// In one namespace the old system's Services can lead to the new master: their clients then need no other address.
// Pure.
#pragma once

#include "changes/plan/plan.h"
#include "changes/plan/steps.h"
#include "health/facts.h"
#include "kube/objects.h"

#include <string>
#include <vector>

namespace redisctl::migrate {

struct Routes {
    std::vector<changes::MovedService> ahead;   // moved before the hand-over, as in any switch
    std::vector<changes::MovedService> behind;  // they select a role's label, which the pod gets as the master
    std::vector<std::string> notes;
};

// To `node`, whose pod is `pod`. `obstacle`: why no client of the old system could use the new one; empty: nothing.
Routes routes_there(const failover::Facts& facts, const fleet::Node& node, const kube::Pod& pod,
                    const std::string& obstacle);
Routes routes_back(const failover::Facts& facts, const kube::Pod& pod);

// At the end of the plan: each Service notes its own selector, so that any machine finds the way back.
void add_own_selectors(changes::Plan& plan, const Routes& routes);
// These notes are removed.
void add_no_own_selectors(changes::Plan& plan, const failover::Facts& facts);

}  // namespace redisctl::migrate
