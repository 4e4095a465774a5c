#include "client_config/haproxy_bind.h"

#include "base/reasons.h"
#include "base/text.h"
#include "redis/acl.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace redisctl::clients {

namespace {

constexpr const char* loopback_address = "127.0.0.1";
constexpr const char* all_addresses = "*";

bool has_local_address(const UpstreamNode& node) {
    return net::is_loopback(node.address.host) || net::is_socket_path(node.address.host);
}

// Takes the reply to CONFIG GET bind, such as "127.0.0.1 -::1". A dash marks an optional address.
bool binds_only_loopback(const redis::Value& reply) {
    if (reply.elements.size() != 2 || reply.elements[1].text.empty()) return false;
    return std::ranges::all_of(split(reply.elements[1].text, ' '), [](std::string_view address) {
        return net::is_loopback(address.starts_with('-') ? address.substr(1) : address);
    });
}

// Takes the reply to ACL LIST. nullopt if it does not say.
std::optional<bool> requires_password(const redis::Value& reply) {
    const Result<redis::AclUsers> users = redis::read_acl_users(reply);
    if (!users || !users->contains("default")) return std::nullopt;
    const redis::AclUser& anonymous = users->at("default");
    return !anonymous.enabled || !anonymous.no_password;
}

Error needs_bind_address(std::string message) {
    return {ErrorCode::usage,
            std::move(message),
            "on all addresses, HAProxy would give the data to everyone who can reach its machine",
            "name the address that the clients use, or * for all: " + Hint::again("--bind", "ADDRESS"),
            {}};
}

}  // namespace

Result<std::string> default_bind_address(Context& context, const InstanceState& state, const Upstream& upstream) {
    if (std::ranges::all_of(upstream.nodes, has_local_address)) return loopback_address;
    if (upstream.in_kubernetes()) return all_addresses;

    std::vector<fleet::Call> calls;
    calls.reserve(state.nodes.size());
    for (const NodeState& node : state.nodes) calls.push_back({&node, {{"CONFIG", "GET", "bind"}, {"ACL", "LIST"}}});
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);

    // The login of a named user says nothing about clients that do not log in.
    const std::optional<redis::Login>& login = upstream.redis.login;
    const bool has_default_password = login && (login->user.empty() || login->user == "default");
    bool are_all_local = true;
    std::optional<Error> refusal;
    for (size_t i = 0; i < outcomes.size(); i++) {
        const UpstreamNode& node = upstream.nodes[i];
        const auto& replies = outcomes[i].replies;
        const bool is_local = has_local_address(node) || (replies && binds_only_loopback(replies->front()));
        are_all_local = are_all_local && is_local;
        std::optional<bool> is_protected = replies ? requires_password(replies->back()) : std::nullopt;
        if (!replies && replies.error().reason == reasons::no_password_set) is_protected = false;
        if (refusal || is_protected.value_or(has_default_password)) continue;
        refusal = needs_bind_address(fmt::format("--bind is required, because {} {}", node.name,
                                                 is_protected ? "needs no password" : "may need no password"));
    }
    if (are_all_local) return loopback_address;
    // A mistyped host must not look like a missing flag.
    const auto has_answered = [](const fleet::Outcome& outcome) { return outcome.replies.has_value(); };
    if (std::ranges::none_of(outcomes, has_answered)) return fail(outcomes.front().replies.error());
    if (refusal) return fail(*refusal);
    return all_addresses;
}

}  // namespace redisctl::clients
