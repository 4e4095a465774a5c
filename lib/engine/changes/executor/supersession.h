// A plan is superseded when the Sentinels, a restart or another person have decided who the master is. Continuing or
// undoing it would overrule that decision, and discard the writes that the new master has accepted.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "redis/node_view.h"
#include "redis/sentinel_view.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::changes {

inline constexpr const char* superseded_reason = "SUPERSEDED";

// The nodes and Sentinels that have answered, by name.
struct ObservedRoles {
    std::map<std::string, redis::NodeView> nodes;
    std::map<std::string, redis::SentinelMaster> sentinels;
    bool has_timeout = false;

    bool empty() const { return nodes.empty() && sentinels.empty(); }
    bool is_master(const std::string& node) const;
    std::vector<std::string> masters() const;
};

struct Supersession {
    std::string what;       // "the Sentinels have elected redis-2"
    std::string elected;    // the node or address that the Sentinels chose; empty if they held no election
    bool can_undo = false;  // the original master is still in place, so a rollback overrules nobody
};

// False for plans that do not depend on who the master is, or whose steps check both masters of a migration.
bool can_be_superseded(const Plan& plan);

// True if the node has another run ID than at planning, or did not answer then.
bool is_new_process(const Plan& plan, const std::string& node, const redis::NodeView& view);

// Asks the nodes and Sentinels that answered at planning.
ObservedRoles observe_roles(InstanceClient& client, const Plan& plan, Millis timeout);

// Pure. `promoted`: the plan has passed its point of no return. A silent node is no evidence.
std::optional<Supersession> find_supersession(const Plan& plan, const ObservedRoles& roles, bool promoted);

Error superseded_error(const Plan& plan, const Supersession& supersession, const ObservedRoles& roles);

// Restores the temporary settings of the steps in `begun`, so that a superseded change blocks neither writes nor
// elections. A second master keeps its fence until `heal` demotes it. False if a setting may be left.
bool restore_temporary_settings(InstanceClient& client, const Plan& plan, const std::set<std::string>& begun,
                                const Supersession& supersession, const ObservedRoles& roles);

// On plain hosts the hint names every node, because a second master cannot be discovered from the others.
Hint heal_with_all_nodes(const Plan& plan);

}  // namespace redisctl::changes
