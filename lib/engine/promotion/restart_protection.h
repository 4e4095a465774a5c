// The steps that keep a stock chart from erasing a failover when its pods restart, and that remove this protection
// again (rules/initial_master.h). Every plan that chooses a master ends its planning here. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::failover {

struct ProtectionOptions {
    bool may_replace_pod = true;
    bool may_change_services = true;
    // A rollout replaces the initial master next, and then gives it the role back.
    bool returns_home = false;
    bool is_by_guard = false;
};

// Adds the steps for the time when plan.to is the master, and the check `restart`. A step that is not permitted is left
// out, and that check then warns.
void add_restart_protection(const InstanceState& state, const ProtectionOptions& options, changes::Plan& plan);

// Lifting a partition restarts an outdated pod. So before such a pod becomes the master, this plan updates it while it
// is a replica whose start is redirected. nullopt if `target` needs no update.
std::optional<changes::Plan> plan_held_back_update(const InstanceState& state, const std::string& command,
                                                   const std::string& target);

// Whether a step of the plan makes this node a replica of plan.to.
bool attaches(const changes::Plan& plan, const std::string& node);

// Inserts the steps after writes have resumed, but before the plan waits for replicas, which can take long.
void insert_before_waits(changes::Plan& plan, std::vector<changes::Step> steps);

}  // namespace redisctl::failover
