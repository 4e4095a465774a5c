#include "model/masters.h"

#include "model/addresses.h"
#include "model/isolation.h"
#include "model/surviving_data.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace redisctl::model {

namespace {

std::string agreed_master(const InstanceState& state, const Graph& graph) {
    const RolesBy roles_by = state.traits().roles_by;
    if (state.witnesses.empty() || roles_by == RolesBy::a_cluster || roles_by == RolesBy::chance) return {};
    const std::string& named = state.witnesses.front().says;
    if (std::ranges::count(state.witnesses, named, &Witness::says) != std::ssize(state.witnesses)) return {};
    if (const NodeState* node = state.node(named); node != nullptr && node->view) return node->is_master() ? named : "";
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const NodeState& node = state.nodes[i];
        const bool follows_it = graph.master[i] ? node.master_node == named : graph.end[i].kind == ChainEnd::outside;
        if (follows_it && node.view && has_live_link(*node.view)) return named;
    }
    return {};
}

std::string monitored_master(const InstanceState& state) {
    std::map<std::string, size_t> votes;
    size_t voters = 0;
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master) continue;
        voters++;
        votes[sentinel.named_master()]++;
    }
    for (const auto& [name, count] : votes)
        if (2 * count > voters) return name;
    return {};
}

std::string expected_master(const Masters& masters) {
    if (!masters.agreed.empty()) return masters.agreed;
    // The Sentinels replace only the master that they monitor (redis src/sentinel.c sentinelStartFailoverIfNeeded).
    if (masters.claimed.empty() || std::ranges::count(masters.claimed, masters.monitored) > 0) return masters.monitored;
    return masters.claimed.size() == 1 ? masters.claimed.front() : std::string();
}

// If only Sentinels are selected, it is their master.
std::string unselected_master(const InstanceState& state) {
    if (state.unselected.empty()) return {};
    InstanceState whole = state;
    for (const fleet::Node& node : state.unselected) whole.add_node(node);
    const AddressBook book(whole);
    std::string name;
    const auto follow = [&](const std::string& host, std::optional<int64_t> port, const fleet::Node& speaker) {
        const auto master = book.find(host, port.value_or(0), speaker);
        if (master && *master >= state.nodes.size()) name = whole.nodes[*master].name;
    };
    for (const NodeState& node : state.nodes)
        if (node.view) follow(node.view->master_host, node.view->master_port, node);
    if (!state.nodes.empty()) return name;
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.view && sentinel.view->masters.size() == 1)
            follow(sentinel.view->masters.front().host, sentinel.view->masters.front().port, sentinel);
    return name;
}

// The nodes and addresses that replicas follow, and that have not responded.
std::set<std::string> silent_upstreams(const InstanceState& state, const Graph& graph) {
    std::set<std::string> names;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const NodeState& node = state.nodes[i];
        if (!node.is_replica() || redis::is_parked(*node.view)) continue;
        if (graph.master[i]) {
            if (!state.nodes[*graph.master[i]].view) names.insert(node.master_node);
            continue;
        }
        if (node.view->master_host.empty() || state.stranger_over(node.name) != nullptr) continue;
        // The graph has no master for an address that is ambiguous.
        const net::HostPort address{node.view->master_host, static_cast<uint16_t>(node.view->master_port.value_or(0))};
        const auto upstream = std::ranges::find(state.nodes, address, &NodeState::address);
        if (upstream == state.nodes.end())
            names.insert(fmt::format("{}:{}", address.host, address.port));
        else if (!upstream->view)
            names.insert(upstream->name);
    }
    return names;
}

std::string why_no_candidate_for_master(const InstanceState& state) {
    if (const NodeState* node = denying_node(state))
        return fmt::format("{} denies access: {}", node->name, node->error()->message);
    for (const NodeState& node : state.nodes)
        if (node.is_replica() && redis::is_parked(*node.view) && !has_started_detached(state, node))
            return fmt::format("{} was the master until an operation was interrupted", node.name);
    return "no node reports itself as master, and no replica is attached to an unreachable node";
}

// A start script can make the master a replica of its own replica. Only the Sentinels still show which node it was.
bool is_monitored_in_loop(const InstanceState& state, size_t node) {
    const std::string& name = state.nodes[node].name;
    const auto monitors_another = [&](const SentinelState& one) { return one.master && one.master_node != name; };
    if (state.masters.monitored != name || std::ranges::any_of(state.sentinels, monitors_another)) return false;
    const Graph graph = make_graph(state, AddressBook(state));
    const auto has_node = [&](const auto& loop) { return std::ranges::count(loop, graph.first[node]) > 0; };
    return std::ranges::any_of(graph.loops, has_node);
}

}  // namespace

Masters find_masters(const InstanceState& state, const Graph& graph) {
    Masters masters;
    for (const size_t i : claimed_masters(state, graph)) masters.claimed.push_back(state.nodes[i].name);
    masters.agreed = agreed_master(state, graph);
    masters.monitored = monitored_master(state);
    masters.expected = expected_master(masters);
    masters.unselected = unselected_master(state);

    std::set<std::string> candidates = silent_upstreams(state, graph);
    candidates.insert(masters.claimed.begin(), masters.claimed.end());
    if (candidates.size() == 1)
        masters.current = *candidates.begin();
    else if (candidates.empty())
        masters.why_unknown = why_no_candidate_for_master(state);
    else
        masters.why_unknown = fmt::format("several nodes could be the master: {}", fmt::join(candidates, ", "));
    return masters;
}

void find_lost_master(InstanceState& state) {
    Masters& masters = state.masters;
    if (!masters.current.empty() || !masters.claimed.empty() || state.sentinels.empty()) return;
    std::set<std::string> lost;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const NodeState& node = state.nodes[i];
        if (!node.is_replica()) continue;
        // A node that follows a running node has changed its role, not lost it. In a loop the links can stay up.
        const bool has_no_upstream = node.master_node.empty() || node.master_node == node.name;
        const bool follows_nobody = node.view->link_up != true && has_no_upstream;
        if (!follows_nobody && !is_monitored_in_loop(state, i)) continue;
        for (const NodeState& other : state.nodes)
            if (&other != &node && other.master_node == node.name) lost.insert(node.name);
    }
    if (lost.size() != 1) return;
    masters.current = *lost.begin();
    masters.why_unknown.clear();
    masters.lost_role = true;
}

}  // namespace redisctl::model
