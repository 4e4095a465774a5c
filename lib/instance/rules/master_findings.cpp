#include "base/text.h"
#include "model/addresses.h"
#include "model/data_ranking.h"
#include "model/hardening.h"
#include "model/isolation.h"
#include "model/lag.h"
#include "model/self_fence.h"
#include "model/surviving_data.h"
#include "model/system.h"
#include "rules/emergency_findings.h"
#include "rules/findings.h"
#include "rules/initial_master_findings.h"
#include "rules/starting_replicas.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl::rules {

namespace {

std::string witnesses_text(const InstanceState& state) {
    std::vector<std::string> order;
    std::map<std::string, std::vector<std::string>> by_word;
    for (const auto& witness : state.witnesses) {
        auto& list = by_word[witness.says];
        if (list.empty()) order.push_back(witness.says);
        list.push_back(fmt::format("{} {}", witness.source, witness.by));
    }
    std::string out;
    for (const auto& word : order)
        out += fmt::format("{}{} report{} {}", out.empty() ? "" : "; ", some_of(by_word[word]),
                           by_word[word].size() == 1 ? "s" : "", word);
    return out;
}

// Whether any two of the masters share a replication history.
bool one_system(const InstanceState& state, const std::vector<size_t>& masters) {
    for (const size_t a : masters)
        for (const size_t b : masters)
            if (a < b && model::related_histories(*state.nodes[a].view, *state.nodes[b].view)) return true;
    return false;
}

void about_no_master(Findings& out, const InstanceState& state, const std::vector<std::string>& silent) {
    const auto add = [&](std::string message, const Hint& hint) {
        out.add(Severity::critical, "NO_MASTER", "", std::move(message), hint);
    };
    if (const std::string dead = find_silent_master(state); !dead.empty())
        return add_silent_master_finding(out, state, dead);
    // It is running, so neither heal nor a failover would replace it.
    if (const NodeState* master = state.node(state.masters.current); master != nullptr && master == denying_node(state))
        return out.add(
            Severity::critical, "NO_MASTER", "",
            fmt::format("no readable node is a master; the replicas follow {}, which denies access", master->name),
            master->error()->hint);
    if (model::is_start_hook_working(state)) return add("no node is a master yet", out.command("heal"));
    if (const NodeState* best = model::best_restarted_master(state))
        return add(fmt::format("no reachable node is a master; {} has the best data", best->name), out.command("heal"));
    if (!silent.empty())
        return add(fmt::format("no reachable node is a master; no response from {}", some_of(silent)),
                   out.cure_or("failover"));
    const auto detached = std::ranges::find_if(state.nodes, [&](const NodeState& node) {
        return node.view && redis::is_parked(*node.view) && !model::has_started_detached(state, node);
    });
    if (detached == state.nodes.end())
        return add("no node is a master: every write is refused", out.cure_or("failover"));
    add(fmt::format("no node is a master: redisctl detached {} during an unfinished operation or `migrate finish`",
                    detached->name),
        out.cure_or("heal"));
}

// A guard's save can take minutes, and looks like any other split brain.
std::string about_fenced_masters(const InstanceState& state) {
    std::vector<std::string> fenced;
    for (const NodeState& node : state.nodes)
        if (model::is_fenced_master(node)) fenced.push_back(node.name);
    if (fenced.empty()) return {};
    return fmt::format("; redisctl has fenced {}, as a guard does while it saves a node's data", some_of(fenced));
}

void about_count(Findings& out, const InstanceState& state, const std::vector<size_t>& masters) {
    std::vector<std::string> names, silent, answered;
    for (auto i : masters) names.push_back(state.nodes[i].name);
    for (const auto& node : state.nodes) (node.view ? answered : silent).push_back(node.name);
    if (state.traits().roles_by == model::RolesBy::chance) {
        out.add(
            Severity::critical, "UNRELATED_MASTERS", "",
            fmt::format("{} are independent masters behind one Service: each client is routed to one of them at random",
                        some_of(names)),
            "scale it to one pod, or install the chart in its replication mode\n"
            "first save the data of each, starting with: " +
                out.command("backup rdb", "--node", names.empty() ? "NODE" : names.back()));
    } else if (masters.size() > 1) {
        const char* what = one_system(state, masters) ? "and do not replicate writes to each other"
                                                      : "with no common replication history: they are separate "
                                                        "instances, or one of them restarted without its data";
        std::string message = fmt::format("split brain: {} are masters at the same time, {}", some_of(names), what);
        const model::DataRanking ranking = model::rank_data(state, model::data_holders(state));
        if (ranking.best.size() == 1) message += fmt::format("; {} has the best data", ranking.best.front());
        message += about_fenced_masters(state);
        out.add(Severity::critical, "SPLIT_BRAIN", "", std::move(message), out.cure_or("heal"));
    } else if (masters.empty() && state.masters.agreed.empty() && !answered.empty()) {
        about_no_master(out, state, silent);
    }
    if (masters.size() == 1 && state.nodes.size() == 1 && state.nodes.front().view->connected_replicas.value_or(0) == 0)
        out.add(Severity::info, "NO_REPLICAS", names.front(),
                fmt::format("{} has no replica: no failover is possible, and there is no second copy of its data",
                            names.front()));
}

}  // namespace

void find_about_master(Findings& out, const InstanceState& state, const model::Graph& graph) {
    if (state.traits().is_cluster()) {
        const auto sees_failure = [](const NodeState& node) { return node.view && node.view->is_cluster_down; };
        if (const auto node = std::ranges::find_if(state.nodes, sees_failure); node != state.nodes.end())
            out.add(Severity::critical, "CLUSTER_DOWN", "",
                    fmt::format("the Redis Cluster is down: {} reports slots that no master serves", node->name),
                    "start the failed masters, or assign their slots; to list them: " +
                        out.command("cli", "--node", node->name, "--", "CLUSTER", "NODES"));
        out.add(Severity::warning, "CLUSTER_MODE", "",
                "this is a Redis Cluster: it has one master per shard, and redisctl checks only whether it is down",
                "use the tool for clusters: redis-cli --cluster check HOST:PORT");
        return;
    }
    if (!state.masters.unselected.empty())
        out.add(Severity::warning, "MASTER_NOT_SELECTED", "",
                fmt::format("the master {} was not checked, because the label selector excludes it",
                            state.masters.unselected),
                fmt::format("replace -l with --instance {}", state.name));
    add_master_data_finding(out, state);
    auto masters = claimed_masters(state, graph);
    about_count(out, state, masters);
    std::set<std::string> reported;
    for (const model::Witness& witness : state.witnesses) {
        const bool names_itself = witness.source == "role" && witness.by == witness.says;
        if (!names_itself || !awaits_operator(state, *state.node(witness.by))) reported.insert(witness.says);
    }
    if (are_different_servers(reported, state) && state.traits().roles_by != model::RolesBy::chance) {
        const bool a_sentinel_errs =
            masters.size() == 1 && std::ranges::any_of(state.witnesses, [&](const model::Witness& witness) {
                return witness.source == "sentinel" && witness.says != state.nodes[masters.front()].name;
            });
        out.add(Severity::critical, "MASTER_DISAGREEMENT", "",
                "nodes, Sentinels and Services disagree on the master: " + witnesses_text(state),
                a_sentinel_errs ? out.command("sentinel sync") : out.cure_or("replication-info"));
    }
    for (const auto& circle : graph.loops) {
        std::vector<std::string> names;
        names.reserve(circle.size());
        for (auto i : circle) names.push_back(state.nodes[i].name);
        if (awaits_operator(state, state.nodes[circle.front()]))
            out.add(Severity::warning, "SELF_FOLLOWING", names.front(),
                    fmt::format("{} has just started, and waits for the operator to attach it to the master",
                                names.front()),
                    out.command("wait", "--for", "healthy"));
        else if (circle.size() == 1)
            out.add(Severity::critical, "SELF_FOLLOWING", names.front(),
                    fmt::format("{} is configured as a replica of itself: it has no master and refuses writes",
                                names.front()),
                    out.cure_or("replication-info"));
        else
            out.add(
                Severity::critical, "REPLICATION_LOOP", "",
                fmt::format("{} replicate from each other in a loop: none of them is a master, and all refuse writes",
                            some_of(names)),
                out.cure_or("replication-info"));
    }
    find_home_drift(out, state);
}

}  // namespace redisctl::rules
