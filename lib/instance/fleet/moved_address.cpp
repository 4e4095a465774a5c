#include "fleet/moved_address.h"

#include "redis/node_view.h"

#include <algorithm>

namespace redisctl::fleet {

namespace {

constexpr Millis locate_timeout{1'000};

std::optional<redis::NodeView> view_in(const Outcome& outcome) {
    if (!outcome.replies) return std::nullopt;
    Result<redis::NodeView> view = redis::parse_node_view(*outcome.replies);
    return view ? std::optional(std::move(*view)) : std::nullopt;
}

}  // namespace

std::optional<net::HostPort> locate_process(const Exec& exec, const Node& node, const std::string& run_id,
                                            Deadline deadline) {
    const auto ask = [&](std::span<const Call> calls) {
        return exec(calls, Deadline::after(locate_timeout).earlier(deadline));
    };
    const Call at_address{&node, redis::node_view_requests()};
    const std::optional<redis::NodeView> occupant = view_in(ask({&at_address, 1}).front());
    if (occupant && occupant->run_id == run_id) return node.address;

    std::vector<Node> candidates;
    const auto add = [&](const net::HostPort& address) {
        if (address.port != 0 && address != node.address) candidates.emplace_back(node).address = address;
    };
    std::ranges::for_each(node.aliases, add);
    if (occupant)
        for (const redis::AttachedReplica& replica : occupant->replicas)
            add({replica.host, static_cast<uint16_t>(replica.port)});
    std::vector<Call> calls;
    calls.reserve(candidates.size());
    for (const Node& candidate : candidates)
        calls.push_back({.node = &candidate, .requests = redis::node_view_requests(), .alone = true});
    const std::vector<Outcome> outcomes = ask(calls);
    for (size_t i = 0; i < outcomes.size(); i++)
        if (const std::optional<redis::NodeView> view = view_in(outcomes[i]); view && view->run_id == run_id)
            return candidates[i].address;
    return std::nullopt;
}

bool may_lose_address(const Node& node) {
    return node.pod.empty() && !net::is_socket_path(node.name) && !net::is_loopback(node.address.host);
}

}  // namespace redisctl::fleet
