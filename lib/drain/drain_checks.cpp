#include "drain/drain_checks.h"

#include "failover/checks/pre_checks_parts.h"
#include "topology/emergency_findings.h"
#include "topology/home.h"
#include "topology/surviving_data.h"
#include "topology/system.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>

namespace redisctl::drain {

namespace {

using changes::Check;
using failover::Facts;
using failover::Verdicts;

const topology::NodePicture* serving_master(const Facts& facts) {
    const topology::NodePicture* master = facts.picture.node(facts.picture.master);
    return master != nullptr && master->is_master() ? master : nullptr;
}

int64_t count_replicas_elsewhere(const Facts& facts, const std::string& k8s_node) {
    return std::ranges::count_if(facts.picture.nodes, [&](const topology::NodePicture& node) {
        const bool is_connected = node.is_replica() && node.view->link_up == true;
        return is_connected && node.master_node == facts.picture.master && node.k8s_node != k8s_node;
    });
}

void check_master_serves(const Facts& facts, std::vector<Check>& checks) {
    const Verdicts check(checks, check_names::master, {}, "one master that responds");
    // The drain could evict the last copy of the data.
    if (const topology::NodePicture* emptied = topology::find_emptied_master(facts.picture).master)
        return check.hint(Hint("failover", topology::replace_master_arguments(emptied->name)))
            .block(emptied->name + " came back empty");
    if (serving_master(facts) != nullptr) return check.good_if(true, facts.picture.master);
    const auto masters = std::ranges::count_if(facts.picture.nodes, &topology::NodePicture::is_master);
    if (masters > 1)
        return check.hint(topology::way_to_one_master(facts.picture.system)).block(fmt::format("{} masters", masters));
    check.hint(Hint("status")).block(masters == 0 ? "no master responds" : "not all sources agree on the master");
}

void check_replica_elsewhere(const Facts& facts, const std::string& k8s_node, std::vector<Check>& checks) {
    const int64_t replicas = count_replicas_elsewhere(facts, k8s_node);
    Verdicts(checks, check_names::replica_elsewhere, facts.picture.master,
             "a connected replica on another Kubernetes node", Hint("pods", "-o", "wide"))
        .good_if(replicas > 0, replicas > 0 ? std::to_string(replicas) : "no replica elsewhere");
}

void check_remaining_replicas(const Facts& facts, const std::string& k8s_node, std::vector<Check>& checks) {
    const int64_t required =
        failover::setting_count(*facts.find(facts.picture.master), "min-replicas-to-write").value_or(0);
    if (required == 0) return;
    const int64_t promoted = can_move_master(facts, k8s_node) ? 1 : 0;
    const int64_t remaining = count_replicas_elsewhere(facts, k8s_node) - promoted;
    Verdicts(checks, check_names::remaining_replicas, {},
             fmt::format("at least {} (min-replicas-to-write), or the master refuses writes", required),
             Hint("scale replicas", std::ssize(facts.instance.nodes) + required - remaining))
        .good_if(remaining >= required, std::to_string(remaining));
}

// A failover needs the quorum, and the votes of a majority of all Sentinels that are known, including dead ones.
void check_remaining_sentinels(const Facts& facts, const std::string& k8s_node, std::vector<Check>& checks) {
    const std::vector<topology::SentinelPicture>& sentinels = facts.picture.sentinels;
    if (std::ranges::count(sentinels, k8s_node, &topology::SentinelPicture::k8s_node) == 0) return;
    int64_t known = std::ssize(sentinels);
    int64_t quorum = 1;
    int64_t remaining = 0;
    for (const topology::SentinelPicture& sentinel : sentinels) {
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

void check_guard_runs(const Facts& facts, const std::string& k8s_node, const Result<bool>& guard_runs,
                      std::vector<Check>& checks) {
    const topology::NodePicture* home = facts.picture.node(topology::home_pod(facts.instance, facts.picture.system));
    if (home == nullptr || home->k8s_node != k8s_node) return;
    if (has_master_on(facts, k8s_node) && !can_move_master(facts, k8s_node)) return;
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

bool has_pod_on(const fleet::Instance& instance, const std::string& k8s_node) {
    return std::ranges::count(instance.nodes, k8s_node, &fleet::Node::k8s_node) > 0 ||
           std::ranges::count(instance.sentinels, k8s_node, &fleet::Node::k8s_node) > 0;
}

bool has_master_on(const Facts& facts, const std::string& k8s_node) {
    const topology::NodePicture* master = serving_master(facts);
    return master != nullptr && master->k8s_node == k8s_node;
}

bool can_move_master(const Facts& facts, const std::string& k8s_node) {
    return has_master_on(facts, k8s_node) && count_replicas_elsewhere(facts, k8s_node) > 0;
}

std::vector<Check> drain_checks(const Facts& facts, const std::string& k8s_node, const Result<bool>& guard_runs) {
    std::vector<Check> checks;
    if (!has_pod_on(facts.instance, k8s_node)) return checks;
    if (!facts.picture.traits().master_outside) check_master_serves(facts, checks);
    if (has_master_on(facts, k8s_node)) check_replica_elsewhere(facts, k8s_node, checks);
    if (serving_master(facts) != nullptr) check_remaining_replicas(facts, k8s_node, checks);
    check_remaining_sentinels(facts, k8s_node, checks);
    check_guard_runs(facts, k8s_node, guard_runs, checks);
    for (Check& check : checks) check.overridable = true;
    return checks;
}

}  // namespace redisctl::drain
