#include "checks/drain_checks.h"

#include "checks/verdicts.h"
#include "model/home.h"
#include "model/surviving_data.h"
#include "model/system.h"
#include "rules/broken_replicas.h"
#include "rules/emergency_findings.h"
#include "rules/initial_master.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>

namespace redisctl::drain {

namespace {

using changes::Check;
using failover::Verdicts;

const NodeState* serving_master(const InstanceState& state) {
    const NodeState* master = state.node(state.masters.agreed);
    return master != nullptr && master->is_master() ? master : nullptr;
}

int64_t count_replicas_elsewhere(const InstanceState& state, const std::string& k8s_node) {
    return std::ranges::count_if(state.nodes, [&](const NodeState& node) {
        return is_lasting_replica(node) && node.master_node == state.masters.agreed && node.k8s_node != k8s_node;
    });
}

void check_master_serves(const InstanceState& state, std::vector<Check>& checks) {
    const Verdicts check(checks, check_names::master, {}, "one master that responds");
    // The drain could evict the last copy of the data.
    if (const NodeState* emptied = model::find_emptied_master(state).master)
        return check.hint(Hint("failover", rules::replace_master_arguments(emptied->name)))
            .block(emptied->name + " came back empty");
    if (serving_master(state) != nullptr) return check.good_if(true, state.masters.agreed);
    if (const std::optional<Error> unread = no_node_read(state)) return check.hint(unread->hint).block(unread->cause);
    const auto masters = std::ranges::count_if(state.nodes, &NodeState::is_master);
    if (masters > 1)
        return check.hint(model::way_to_one_master(state.system)).block(fmt::format("{} masters", masters));
    check.hint(Hint("status")).block(masters == 0 ? "no master responds" : "not all sources agree on the master");
}

void check_replica_elsewhere(const InstanceState& state, const std::string& k8s_node, std::vector<Check>& checks) {
    const int64_t replicas = count_replicas_elsewhere(state, k8s_node);
    Verdicts(checks, check_names::replica_elsewhere, state.masters.agreed,
             "a connected replica on another Kubernetes node", Hint("pods", "-o", "wide"))
        .good_if(replicas > 0, replicas > 0 ? std::to_string(replicas) : "no replica elsewhere");
}

void check_remaining_replicas(const InstanceState& state, const std::string& k8s_node, std::vector<Check>& checks) {
    const int64_t required = state.node(state.masters.agreed)->number("min-replicas-to-write").value_or(0);
    const auto is_lost_by_drain = [&](const NodeState& node) {
        if (node.k8s_node != k8s_node) return false;
        return node.view ? rules::why_not_replicating(node).empty() : !rules::is_stopped(state, node, *node.error());
    };
    if (required == 0 || std::ranges::none_of(state.nodes, is_lost_by_drain)) return;
    const int64_t promoted = can_move_master(state, k8s_node) ? 1 : 0;
    const int64_t remaining = count_replicas_elsewhere(state, k8s_node) - promoted;
    Verdicts(checks, check_names::remaining_replicas, {},
             fmt::format("at least {} (min-replicas-to-write), or the master refuses writes", required),
             Hint("scale replicas", std::ssize(state.nodes) + required - remaining))
        .good_if(remaining >= required, std::to_string(remaining));
}

// A failover needs the quorum, and the votes of a majority of all Sentinels that are known, including dead ones.
void check_remaining_sentinels(const InstanceState& state, const std::string& k8s_node, std::vector<Check>& checks) {
    const std::vector<SentinelState>& sentinels = state.sentinels;
    const auto is_lost_by_drain = [&](const SentinelState& sentinel) {
        if (sentinel.k8s_node != k8s_node) return false;
        return sentinel.view || !rules::is_stopped(state, sentinel, *sentinel.error());
    };
    if (std::ranges::none_of(sentinels, is_lost_by_drain)) return;
    int64_t known = std::ssize(sentinels);
    int64_t quorum = 1;
    int64_t remaining = 0;
    for (const SentinelState& sentinel : sentinels) {
        if (!sentinel.master) continue;
        known = std::max(known, sentinel.master->known_sentinels.value_or(0) + 1);
        quorum = std::max(quorum, sentinel.master->quorum.value_or(1));
        if (sentinel.k8s_node != k8s_node) remaining++;
    }
    const int64_t required = std::max(quorum, known / 2 + 1);
    const bool has_stale_entries = known > std::ssize(sentinels);
    Verdicts(checks, check_names::remaining_sentinels, {}, fmt::format("a quorum of {} Sentinels", required),
             has_stale_entries ? Hint("sentinel reset") : Hint("pods", "-o", "wide"))
        .good_if(remaining >= required, fmt::format("{} of {} on other Kubernetes nodes", remaining, known));
}

void check_guard_runs(const InstanceState& state, const std::string& k8s_node, const Result<bool>& guard_runs,
                      std::vector<Check>& checks) {
    const NodeState* home = state.node(model::home_pod(state, state.system));
    if (home == nullptr || home->k8s_node != k8s_node) return;
    if (has_master_on(state, k8s_node) && !can_move_master(state, k8s_node)) return;
    // The failover redirects its start.
    const bool moves_master = has_master_on(state, k8s_node) && rules::initial_master_start(state);
    if (moves_master || rules::is_failover_protected(state)) return;
    const Verdicts check(checks, check_names::guard, home->name,
                         "a running guard, because the chart restarts this pod as a second master",
                         "keep this running during the drain: " + Hint("guard", "--yes"));
    if (!guard_runs) return check.unknown(guard_runs.error());
    check.good_if(*guard_runs, *guard_runs ? "running" : "no guard is running");
}

}  // namespace

const std::vector<std::string_view>& drain_check_names() {
    static const std::vector<std::string_view> names{check_names::master,
                                                     check_names::replica_elsewhere,
                                                     check_names::remaining_replicas,
                                                     check_names::remaining_sentinels,
                                                     check_names::guard,
                                                     check_names::node_name};
    return names;
}

bool is_lasting_replica(const NodeState& node) {
    return node.is_connected_replica() && !node.terminating;
}

bool has_pod_on(const InstanceState& state, const std::string& k8s_node) {
    return std::ranges::count(state.nodes, k8s_node, &fleet::Node::k8s_node) > 0 ||
           std::ranges::count(state.sentinels, k8s_node, &fleet::Node::k8s_node) > 0;
}

bool has_master_on(const InstanceState& state, const std::string& k8s_node) {
    const NodeState* master = serving_master(state);
    return master != nullptr && master->k8s_node == k8s_node;
}

bool can_move_master(const InstanceState& state, const std::string& k8s_node) {
    return has_master_on(state, k8s_node) && count_replicas_elsewhere(state, k8s_node) > 0;
}

std::vector<Check> drain_checks(const InstanceState& state, const std::string& k8s_node,
                                const Result<bool>& guard_runs) {
    std::vector<Check> checks;
    if (!has_pod_on(state, k8s_node)) return checks;
    if (!state.traits().master_outside) check_master_serves(state, checks);
    if (has_master_on(state, k8s_node)) check_replica_elsewhere(state, k8s_node, checks);
    if (serving_master(state) != nullptr) check_remaining_replicas(state, k8s_node, checks);
    check_remaining_sentinels(state, k8s_node, checks);
    check_guard_runs(state, k8s_node, guard_runs, checks);
    for (Check& check : checks) check.overridable = true;
    return checks;
}

}  // namespace redisctl::drain
