#include "health/migrations.h"

#include "changes/plan/same_system.h"
#include "rules/findings.h"
#include "runner/new_findings.h"
#include "session/identity.h"
#include "session/migration_journals.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

namespace redisctl::health {

namespace {

// The findings that follow from a detached master and its Sentinels.
constexpr auto caused_by_finish = std::to_array<std::string_view>(
    {"NO_MASTER", "MASTER_DISAGREEMENT", "ORPHAN", "REPLICA_LINK_DOWN", "REPLICA_OF_REPLICA", "LAG_UNKNOWN",
     "HOME_DRIFT", "ROLE_LABEL_MISMATCH", "SERVICE_ROUTES_TO_REPLICA", "SERVICE_WITHOUT_ENDPOINTS", "PROXY_DOWN",
     "SENTINEL_WATCHES_NOTHING"});

// The findings whose repair changes no role, link, login or Sentinel. The repair of any other finding may revert a
// step of the migration.
constexpr auto repaired_safely = std::to_array<std::string_view>({
    "AOF_GROWS",           "AOF_REWRITE_FAILED",   "AOF_WRITE_FAILED",
    "BACKLOG_SHORT",       "BUFFERS_GROW",         "CACHE_EMPTIED",
    "CERTIFICATE_EXPIRES", "CHANGE_UNDER_WAY",     "CHANGE_UNFINISHED",
    "CONDITION_UNKNOWN",   "CONTAINER_RESTARTED",  "DATA_WITHOUT_VOLUME",
    "DRAIN_BLOCKED",       "DRAIN_EVICTS_MASTER",  "DRAIN_NEEDS_CORDON",
    "EVICTS_KEYS",         "FORK_MAY_NOT_FIT",     "FULL_COPIES",
    "GUARD_GONE",          "HELPER_NOT_READY",     "INIT_CONTAINER_FAILED",
    "LAG_UNKNOWN",         "LIMIT_NEARLY_REACHED", "MAXCLIENTS_NEARLY_REACHED",
    "MEMORY_NEARLY_FULL",  "MIXED_VERSIONS",       "NAME_NOT_IN_DNS",
    "NODE_ERROR",          "OOM_KILLED",           "PERSISTENCE_NOT_PERMANENT",
    "PODS_MISSING",        "POD_COUNT_UNKNOWN",    "POD_NOT_SCHEDULED",
    "POD_RESTARTS",        "POLICY_FORBIDS_LINK",  "PROXY_DOWN",
    "REPLICA_LAGS",        "REPLICA_RECONNECTS",   "REPLICA_SYNCING",
    "SAVE_FAILED",         "SERVER_STALLS",        "SLOW_COMMANDS",
    "WRITES_TO_REPLICA",
});

// A single node of the instance that has the master may be repaired, but `heal` would act on both instances.
bool breaks_migration(const changes::Plan& plan, const Finding& finding) {
    if (finding.hint_command == "heal") return true;
    if (std::ranges::count(repaired_safely, finding.code) > 0) return false;
    return finding.node.empty() || changes::is_intended(plan, finding);
}

// nullopt if neither the old master nor one of its Sentinels is still as `finish` left it.
std::optional<Finding> finished_finding(const changes::Plan& plan, const InstanceState& state) {
    const auto detach = std::ranges::find(plan.steps, "let-go", &changes::Step::id);
    if (detach == plan.steps.end()) return std::nullopt;
    const auto finding = [&](const std::string& node, std::string message) {
        return Finding{"MIGRATION_FINISHED", Severity::warning, state.full_name(), node, std::move(message), ""};
    };
    for (const NodeState& node : state.nodes)
        // Under an operator the port is the node's own (unused_address_of).
        if (node.view && std::ranges::count(plan.new_nodes, node.name) == 0 &&
            node.view->master_host == redis::parking_host &&
            (redis::is_parked(*node.view) || node.view->master_port == node.view->tcp_port))
            return finding(node.name, fmt::format("{} was migrated to {}: it is read-only and can be shut down",
                                                  node.name, plan.master));
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.view && !sentinel.master &&
            std::ranges::count(plan.steps, "unwatch-" + sentinel.name, &changes::Step::id) > 0)
            return finding(sentinel.name, fmt::format("{} was migrated to {}: Sentinel {} no longer monitors it",
                                                      detach->node, plan.master, sentinel.name));
    return std::nullopt;
}

Hint migration_status(const changes::Plan& plan, const std::string& source, const std::string& target) {
    const Hint::Words to_instance = migrate::flags_of(plan.other);
    return Hint(
        "migrate status",
        plan.ns.empty() ? Hint::Words{"--host", source} : Hint::Words{"-n", plan.ns, "--instance", plan.instance},
        to_instance.empty() ? Hint::Words{"--to-host", target} : to_instance);
}

bool has_outside_replica(const InstanceState& state, const std::string& master) {
    const redis::NodeView* view = state.view_of(master);
    const auto follows_it = [&](const NodeState& node) { return node.master_node == master; };
    return view != nullptr && view->role == redis::Role::master &&
           view->connected_replicas > std::ranges::count_if(state.nodes, follows_it);
}

// In Kubernetes, a journal has the name of the old instance only. The servers of the new one are in its baseline.
bool has_new_server_of(const changes::Plan& plan, const InstanceState& state) {
    return std::ranges::any_of(state.nodes, [&](const NodeState& node) {
        const auto run_id = plan.baseline.run_ids.find(node.name);
        return node.view && run_id != plan.baseline.run_ids.end() && run_id->second == node.view->run_id &&
               std::ranges::count(plan.new_nodes, node.name) > 0;
    });
}

// nullopt if the nodes no longer are as this change has left them.
std::optional<Finding> migration_finding(const changes::Plan& plan, const InstanceState& state) {
    if (plan.command == migrate::cancel_command) return std::nullopt;
    if (plan.command == migrate::finish_command) return finished_finding(plan, state);
    const std::string& follower = plan.command == migrate::start_command ? plan.replica : plan.from;
    const bool is_switched = plan.command == migrate::switch_command;
    const std::string& source = is_switched ? follower : plan.to;
    const std::string& target = is_switched ? plan.to : follower;
    const auto node = std::ranges::find(state.nodes, follower, &NodeState::name);
    const bool is_following = node != state.nodes.end() && node->is_replica();
    if (!is_following && !(is_switched && node == state.nodes.end() && has_outside_replica(state, target)))
        return std::nullopt;
    return Finding{"MIGRATION_UNDER_WAY",
                   Severity::info,
                   state.full_name(),
                   is_following ? follower : target,
                   fmt::format("a migration from {} to {} is in progress: {} replicates from {}", source, target,
                               follower, plan.to),
                   migration_status(plan, source, target)};
}

}  // namespace

void explain_migration(const changes::Plan& plan, InstanceState& state) {
    std::optional<Finding> explanation = migration_finding(plan, state);
    if (!explanation) return;
    const bool has_new_master = std::ranges::count(state.nodes, plan.master, &NodeState::name) > 0;
    if (plan.command == migrate::finish_command)
        std::erase_if(state.findings, [&](const Finding& finding) {
            return std::ranges::count(caused_by_finish, finding.code) > 0 &&
                   (changes::is_intended(plan, finding) || !has_new_master);
        });
    for (Finding& finding : state.findings)
        if (breaks_migration(plan, finding)) finding.hint.clear();
    state.findings.insert(state.findings.begin(), std::move(*explanation));
    rules::judge(state);
}

void explain_migrations(Context& context, Observation& seen) {
    const std::vector<changes::Recorded> recorded = migrate::recorded_migrations(context.environment());
    for (size_t i = 0; i < seen.instances.size() && !recorded.empty(); i++) {
        InstanceState& state = seen.instances[i];
        const changes::SystemId system = identify(context, state);
        const auto last = std::ranges::find_if(recorded, [&](const changes::Recorded& change) {
            return changes::concerns(change, system) || has_new_server_of(change.plan, state);
        });
        if (last != recorded.end() && last->ended) explain_migration(last->plan, state);
    }
}

}  // namespace redisctl::health
