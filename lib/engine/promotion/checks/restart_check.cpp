#include "promotion/checks/restart_check.h"

#include "checks/check_names.h"
#include "checks/verdicts.h"
#include "model/hardening.h"
#include "model/persistence.h"
#include "rules/condition/lasting_persistence.h"
#include "rules/initial_master.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

// Empty if CONFIG REWRITE keeps the node's role.
std::string why_role_is_not_saved(const InstanceState& state, const NodeState& node) {
    // A migration saves no role in a pod.
    const bool is_migrated_pod = !node.pod.empty() && !state.other_system.empty();
    if (is_migrated_pod || !rules::has_lasting_config(state, node))
        return node.pod.empty() ? "it has no configuration file" : "its pod does not keep a rewritten configuration";
    return model::ability(node, "config|set") == model::Ability::missing ? "CONFIG is disabled on it" : "";
}

}  // namespace

bool restores_roles(const InstanceState& state) {
    return !state.sentinels.empty() || state.traits().has_sentinels() || model::is_hardened(state) ||
           rules::is_guarded(state);
}

std::optional<RestartRisk> unsaved_role_risk(const InstanceState& state, const std::vector<std::string>& nodes) {
    for (const std::string& name : nodes) {
        const NodeState* node = state.node(name);
        if (node == nullptr || !node->view) continue;
        const std::string why = why_role_is_not_saved(state, *node);
        if (why.empty()) continue;
        return RestartRisk{
            fmt::format("a restart gives {} its previous role, and can lose writes, because {}", name, why),
            "before any restart, change replicaof where the servers get their settings"};
    }
    return std::nullopt;
}

void add_restart_check(const InstanceState& state, const std::optional<RestartRisk>& risk, changes::Plan& plan) {
    const auto may_persist = [](const NodeState& node) { return node.view && model::persists(node) != false; };
    if (risk && std::ranges::none_of(state.nodes, may_persist)) return;
    const Verdicts check(plan.checks, check_names::restart, {}, "no restart that loses writes", risk ? risk->hint : "");
    check.warn_unless(!risk, risk ? risk->cause : "a restart does not undo the change");
}

}  // namespace redisctl::failover
