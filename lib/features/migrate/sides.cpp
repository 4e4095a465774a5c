#include "migrate/sides.h"

#include "fleet/relay_port.h"
#include "migrate/joined_instance.h"
#include "observe/members/reported_nodes.h"
#include "redis/node_view.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

namespace redisctl::migrate {

namespace {

Result<std::string> named_node(const InstanceState& state, const net::HostPort& address) {
    for (const NodeState& node : state.nodes) {
        if (!observe::known_as(node, address)) continue;
        if (node.error()) return fail(*node.error());
        return node.name;
    }
    return fail(ErrorCode::not_found, fmt::format("{} was not found", net::to_string(address)));
}

// The node, its master, that node's master, and so on; only known nodes that answer.
std::vector<std::string> chain_from(const InstanceState& state, const std::string& node) {
    std::vector<std::string> chain{node};
    for (;;) {
        const auto i = state.index_of(chain.back());
        const std::string next = i ? state.nodes[*i].master_node : std::string();
        if (next.empty() || state.view_of(next) == nullptr || is_among(chain, next)) return chain;
        chain.push_back(next);
    }
}

Error stage_unknown_without(const NodeState& node) {
    Error error = *node.error();
    error.cause = error.cause.empty() ? error.message : fmt::format("{}: {}", error.message, error.cause);
    error.message = fmt::format("the migration's stage is unknown, because {} cannot be read", node.name);
    return error;
}

bool follows_other_instance(const InstanceState& state, const std::string& name) {
    const NodeState& node = *state.node(name);
    if (const NodeState* master = state.node(node.master_node)) return master->of_other_system != node.of_other_system;
    return fleet::is_relay_port(node.view->master_port.value_or(0));
}

// The replication root of one instance: its master, or the node that replicates from the other instance. After a
// Sentinel failover all its nodes may do so; then one whose link is up is preferred. A replica that follows a Service
// has no known master here, so it comes after those that have one. If no node that answers is evidently the root, one
// that does not answer may be.
Result<std::string> top_of(const InstanceState& state, bool other_system) {
    std::vector<std::string> masters, followers, cut_off;
    const NodeState* silent = nullptr;
    const auto is_ours = [&](const std::string& node) {
        return state.nodes[*state.index_of(node)].of_other_system == other_system;
    };
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const std::string& name = state.nodes[i].name;
        if (!is_ours(name)) continue;
        const auto& view = state.nodes[i].view;
        if (!view) {
            silent = &state.nodes[i];
            continue;
        }
        const std::vector<std::string> chain = chain_from(state, name);
        if (chain.size() > 1 && is_ours(chain[1])) continue;
        if (view->role == redis::Role::master)
            masters.push_back(name);
        else
            (view->link_up == true ? followers : cut_off).push_back(name);
    }
    followers.insert(followers.end(), cut_off.begin(), cut_off.end());
    if (silent) std::erase_if(followers, [&](const std::string& name) { return !follows_other_instance(state, name); });
    std::ranges::stable_partition(followers,
                                  [&](const std::string& name) { return chain_from(state, name).size() > 1; });
    if (masters.size() == 1) return masters.front();
    if (masters.empty() && !followers.empty()) return followers.front();
    if (masters.empty() && silent) return fail(stage_unknown_without(*silent));
    return fail(Error{
        ErrorCode::refused,
        other_system ? "the new instance has no single master" : "the old instance has no single master",
        masters.empty() ? "its nodes replicate from each other" : fmt::format("masters: {}", fmt::join(masters, ", ")),
        Hint("status"), "SPLIT_BRAIN"});
}

// Compares run IDs too, because a server that is listed in both instances has two names.
bool same_process(const InstanceState& state, const std::string& a, const std::string& b) {
    const redis::NodeView *one = state.view_of(a), *other = state.view_of(b);
    return a == b || (one && other && !one->run_id.empty() && one->run_id == other->run_id);
}

}  // namespace

std::string_view stage_name(Stage stage) {
    return stage == Stage::apart ? "apart" : stage == Stage::follows ? "follows" : "moved";
}

Hint Sides::line(std::string_view verb) const {
    return Hint(fmt::format("migrate {}", verb), from_hosts ? Hint::Words{"--host", source} : Hint::Words(),
                to_instance.empty() ? Hint::Words{"--to-host", target} : to_instance);
}

const fleet::Node& node_named(const InstanceState& state, const std::string& name) {
    return state.nodes[*state.index_of(name)];
}

bool is_among(const std::vector<std::string>& names, const std::string& name) {
    return std::ranges::find(names, name) != names.end();
}

void mark_new_hosts(InstanceState& state, const Sides& sides, const std::vector<std::string>& known) {
    if (!state.other_system.empty()) return;
    for (fleet::Node& node : state.nodes) {
        const std::vector<std::string> chain = chain_from(state, node.name);
        node.of_other_system = is_among(known, sides.target)
                                   ? is_among(known, node.name)
                                   : std::ranges::find(chain, sides.target) < std::ranges::find(chain, sides.source);
    }
}

std::vector<std::string> side_of(const InstanceState& state, const std::string& node) {
    const bool is_new = node_named(state, node).of_other_system;
    std::vector<std::string> side{node};
    for (const NodeState& other : state.nodes)
        if (other.of_other_system == is_new && other.name != node && state.view_of(other.name) != nullptr)
            side.push_back(other.name);
    return side;
}

std::vector<std::string> replicas_of(const InstanceState& state, const std::string& node) {
    const std::vector<std::string> side = side_of(state, node);
    return {side.begin() + 1, side.end()};
}

Result<Sides> sides_of(const InstanceState& state, const Places& places) {
    TRY_ASSIGN(const std::string from, places.source ? named_node(state, *places.source) : top_of(state, false));
    TRY_ASSIGN(const std::string to, places.target ? named_node(state, *places.target) : top_of(state, true));
    if (same_process(state, from, to))
        return fail({ErrorCode::refused, fmt::format("the old and the new instance are the same server, {}", from), "",
                     "specify a different new instance with --to-host or --to-instance", "SAME_SERVER"});
    Sides sides{from, to, Stage::apart, places.source.has_value(), places.to_instance};
    const std::vector<std::string> up = chain_from(state, from), to_up = chain_from(state, to);
    if (up.back() != to_up.back()) {
        // If both replicate from one master that does not answer, it is unknown which instance leads.
        const NodeState* master = state.node(state.node(up.back())->master_node);
        if (master != nullptr && master->error() && master->name == state.node(to_up.back())->master_node)
            return fail(stage_unknown_without(*master));
        sides.source = up.back(), sides.target = to_up.back();
        return sides;
    }
    if (to_up.back() == from)
        sides.target = to_up[to_up.size() - 2], sides.stage = Stage::follows;
    else if (up.back() == to)
        sides.source = up[up.size() - 2], sides.stage = Stage::moved;
    else
        return fail({ErrorCode::refused, fmt::format("{} and {} are both replicas of {}", from, to, up.back()),
                     "once a migration has started, either the old or the new instance that you specify must be the "
                     "current master",
                     Hint::again("--host", up.back()), "BOTH_REPLICAS"});
    const redis::NodeView& follower = *state.view_of(sides.stage == Stage::moved ? sides.source : sides.target);
    if (fleet::is_relay_port(follower.master_port.value_or(0)))
        sides.relay_address = net::HostPort{follower.master_host, static_cast<uint16_t>(*follower.master_port)};
    return sides;
}

}  // namespace redisctl::migrate
