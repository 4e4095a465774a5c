// Within one namespace, the old instance's Services can route to the new master, so clients need no new address. Pure.
#pragma once

#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "changes/plan/steps.h"
#include "kube/access_review.h"
#include "kube/objects.h"
#include "migrate/history.h"
#include "model/instance_state.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct Routes {
    std::vector<changes::MovedService> ahead;    // moved before the hand-over, as in any switch
    std::vector<changes::MovedService> behind;   // moved after it: they select a label that only the master gets
    std::map<std::string, std::string> unmoved;  // the reason, by Service
    std::vector<std::string> notes;
};

// The routes to `node`, whose pod has these labels. `obstacle`: why no Service can move; empty if there is none.
Routes routes_there(const InstanceState& state, const fleet::Node& node, const kube::Labels& labels,
                    const std::string& obstacle);
Routes routes_back(const InstanceState& state, const kube::Labels& labels);

// Warns of each Service that stays with the old instance. `target_flags` select the new one.
void check_services(const Routes& routes, const Hint::Words& target_flags, std::vector<changes::Check>& out);

// Warns of each Service that the caller may not change, for which `switch` would refuse.
void warn_of_denied_services(const Routes& routes, const std::optional<model::KubernetesState>& kubernetes,
                             std::vector<changes::Check>& out);

// Permissions are reviewed before the routes are known, for every Service that might move. One that stays needs none.
void drop_reviews_of_unmoved_services(const Routes& routes, const InstanceState& state,
                                      std::vector<kube::Review>& reviews);

// Appends steps that store each Service's original selector and targetPort in annotations, so that any machine can
// restore them.
void add_own_selectors(changes::Plan& plan, const Routes& routes);
// Removes those annotations.
void add_no_own_selectors(changes::Plan& plan, const InstanceState& state);

// The replicas of a hardened release follow the master's Service. These steps attach them to the master itself, so that
// they stay in the old instance when the Service moves.
void add_leaving_services(changes::Plan& plan, const InstanceState& state, const Routes& routes);
// For `back`: those replicas follow the Service again, once it leads to plan.to.
void add_rejoining_services(changes::Plan& plan, const InstanceState& state, const Routes& routes,
                            const History& history);

}  // namespace redisctl::migrate
