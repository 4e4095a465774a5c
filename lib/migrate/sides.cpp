#include "migrate/sides.h"

#include "migrate/joined_instance.h"
#include "redis/node_view.h"
#include "session/reported_nodes.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

namespace redisctl::migrate {

namespace {

using failover::Facts;

Result<std::string> named_node(const Facts& facts, const net::HostPort& address) {
    for (size_t i = 0; i < facts.instance.nodes.size(); i++) {
        if (!known_as(facts.instance.nodes[i], address)) continue;
        // Prefer the error of the first, short probe. A server just closes an unauthenticated connection that sends
        // many requests.
        if (facts.picture.nodes[i].error) return fail(*facts.picture.nodes[i].error);
        if (!facts.nodes[i].view) return fail(facts.nodes[i].view.error());
        return facts.instance.nodes[i].name;
    }
    return fail(ErrorCode::not_found, fmt::format("{} was not found", net::to_string(address)));
}

// The node, its master, that node's master, and so on; only known nodes that answer.
std::vector<std::string> chain_from(const Facts& facts, const std::string& node) {
    std::vector<std::string> chain{node};
    for (;;) {
        const auto i = facts.index_of(chain.back());
        const std::string next = i ? facts.picture.nodes[*i].master_node : std::string();
        if (next.empty() || facts.view_of(next) == nullptr || is_among(chain, next)) return chain;
        chain.push_back(next);
    }
}

// The replication root of one instance: its master, or the node that replicates from the other instance. After a
// Sentinel failover all its nodes may do so; then one whose link is up is preferred.
Result<std::string> top_of(const Facts& facts, bool other_system) {
    std::vector<std::string> masters, followers, cut_off;
    const Error* silent = nullptr;
    const auto is_ours = [&](const std::string& node) {
        return facts.instance.nodes[*facts.index_of(node)].of_other_system == other_system;
    };
    for (size_t i = 0; i < facts.instance.nodes.size(); i++) {
        const std::string& name = facts.instance.nodes[i].name;
        if (!is_ours(name)) continue;
        const auto& view = facts.nodes[i].view;
        if (!view) {
            silent = &view.error();
            continue;
        }
        const std::vector<std::string> chain = chain_from(facts, name);
        if (chain.size() > 1 && is_ours(chain[1])) continue;
        if (view->role == redis::Role::master)
            masters.push_back(name);
        else
            (view->link_up == true ? followers : cut_off).push_back(name);
    }
    followers.insert(followers.end(), cut_off.begin(), cut_off.end());
    if (masters.size() == 1) return masters.front();
    if (masters.empty() && !followers.empty()) return followers.front();
    if (masters.empty() && silent) return fail(*silent);
    return fail(Error{
        ErrorCode::refused,
        other_system ? "the new instance has no single master" : "the old instance has no single master",
        masters.empty() ? "its nodes replicate from each other" : fmt::format("masters: {}", fmt::join(masters, ", ")),
        Hint("status"), "SPLIT_BRAIN"});
}

// Compares run IDs too, because a server that is listed in both instances has two names.
bool same_process(const Facts& facts, const std::string& a, const std::string& b) {
    const redis::NodeView *one = facts.view_of(a), *other = facts.view_of(b);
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

const fleet::Node& node_named(const Facts& facts, const std::string& name) {
    return facts.instance.nodes[*facts.index_of(name)];
}

bool is_among(const std::vector<std::string>& names, const std::string& name) {
    return std::ranges::find(names, name) != names.end();
}

void mark_new_hosts(Facts& facts, const Sides& sides, const std::vector<std::string>& known) {
    if (!facts.instance.other_system.empty()) return;
    for (fleet::Node& node : facts.instance.nodes) {
        const std::vector<std::string> chain = chain_from(facts, node.name);
        node.of_other_system = is_among(known, sides.target)
                                   ? is_among(known, node.name)
                                   : std::ranges::find(chain, sides.target) < std::ranges::find(chain, sides.source);
    }
}

std::vector<std::string> side_of(const Facts& facts, const std::string& node) {
    const bool is_new = node_named(facts, node).of_other_system;
    std::vector<std::string> side{node};
    for (const fleet::Node& other : facts.instance.nodes)
        if (other.of_other_system == is_new && other.name != node && facts.view_of(other.name) != nullptr)
            side.push_back(other.name);
    return side;
}

std::vector<std::string> replicas_of(const Facts& facts, const std::string& node) {
    const std::vector<std::string> side = side_of(facts, node);
    return {side.begin() + 1, side.end()};
}

Result<Sides> sides_of(const Facts& facts, const Places& places) {
    TRY_ASSIGN(const std::string from, places.source ? named_node(facts, *places.source) : top_of(facts, false));
    TRY_ASSIGN(const std::string to, places.target ? named_node(facts, *places.target) : top_of(facts, true));
    if (same_process(facts, from, to))
        return fail({ErrorCode::refused, fmt::format("the old and the new instance are the same server, {}", from), "",
                     "specify a different new instance with --to-host or --to-instance", "SAME_SERVER"});
    Sides sides{from, to, Stage::apart, places.source.has_value(), places.to_instance};
    const std::vector<std::string> up = chain_from(facts, from), to_up = chain_from(facts, to);
    if (up.back() != to_up.back()) {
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
    const redis::NodeView& follower = *facts.view_of(sides.stage == Stage::moved ? sides.source : sides.target);
    if (is_relay_port(follower.master_port.value_or(0)))
        sides.door = net::HostPort{follower.master_host, static_cast<uint16_t>(*follower.master_port)};
    return sides;
}

}  // namespace redisctl::migrate
