// Within one namespace, the old instance's Services can route to the new master, so clients need no new address. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "changes/plan/steps.h"
#include "kube/objects.h"
#include "model/instance_state.h"

#include <string>
#include <vector>

namespace redisctl::migrate {

struct Routes {
    std::vector<changes::MovedService> ahead;   // moved before the hand-over, as in any switch
    std::vector<changes::MovedService> behind;  // moved after it: they select a label that only the master gets
    std::vector<std::string> notes;
};

// The routes to `node`, whose pod is `pod`. `obstacle`: why the old instance's clients cannot use the new one; empty if
// they can.
Routes routes_there(const InstanceState& state, const fleet::Node& node, const kube::Pod& pod,
                    const std::string& obstacle);
Routes routes_back(const InstanceState& state, const kube::Pod& pod);

// Appends steps that store each Service's original selector in an annotation, so that any machine can restore it.
void add_own_selectors(changes::Plan& plan, const Routes& routes);
// Removes those annotations.
void add_no_own_selectors(changes::Plan& plan, const InstanceState& state);

}  // namespace redisctl::migrate
