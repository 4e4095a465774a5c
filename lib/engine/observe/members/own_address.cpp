#include "observe/members/own_address.h"

#include "model/addresses.h"
#include "net/resolve.h"
#include "observe/members/reported_nodes.h"
#include "redis/client_list.h"
#include "redis/info_fields.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace redisctl::observe {

namespace {

bool is_same_endpoint(const net::HostPort& one, const net::HostPort& other) {
    if (one.port != other.port) return false;
    const std::vector<std::string> first = net::resolve(one.host), second = net::resolve(other.host);
    return std::ranges::find_first_of(first, second) != first.end();
}

// A replica may follow a virtual IP. The Sentinels and a master's list of replicas name processes.
bool is_listed_as_process(const fleet::Instance& instance, const Views& views, const net::HostPort& address) {
    const auto lists_it = [&](const auto& entries, const fleet::Node& reporter) {
        return std::ranges::any_of(
            entries, [&](const auto& entry) { return as_we_see(entry.host, entry.port, reporter) == address; });
    };
    for (size_t i = 0; i < views.sentinels.size(); i++)
        if (views.sentinels[i] && lists_it(views.sentinels[i]->masters, instance.sentinels[i])) return true;
    for (size_t i = 0; i < views.nodes.size(); i++)
        if (views.nodes[i] && lists_it(views.nodes[i]->replicas, instance.nodes[i])) return true;
    return false;
}

// Where the server has accepted the connection: behind a proxy, the address that the proxy uses. From 6.2 on.
std::optional<net::HostPort> accepting_address(Context& context, const fleet::Node& node) {
    fleet::Call call{&node, {{"CLIENT", "ID"}}};
    call.follow_up = [](const std::vector<redis::Value>& replies) -> std::vector<redis::Request> {
        const Result<int64_t> id = replies.front().as_integer();
        if (!id) return {};
        return {{"CLIENT", "LIST", "ID", std::to_string(*id)}};
    };
    const fleet::Outcome outcome = std::move(context.ask({&call, 1}).front());
    if (!outcome.replies) return std::nullopt;
    const auto clients = redis::read_client_list(outcome.replies->back());
    if (!clients || clients->empty()) return std::nullopt;
    const auto address = net::parse_host_port(clients->front().local_address, 0);
    return address ? std::optional(*address) : std::nullopt;
}

std::optional<net::HostPort> find_own_address(Context& context, const fleet::Instance& instance, const Views& views) {
    const fleet::Node& node = instance.nodes.front();
    for (const net::HostPort& alias : node.aliases)
        if (is_same_endpoint(alias, node.address))
            return model::is_host_name(node.address.host) ? std::optional(alias) : std::nullopt;
    for (const net::HostPort& alias : node.aliases)
        if (is_listed_as_process(instance, views, alias)) return alias;
    const std::optional<net::HostPort> accepting = accepting_address(context, node);
    for (const net::HostPort& alias : node.aliases)
        if (accepting && is_same_endpoint(alias, *accepting)) return alias;
    return std::nullopt;
}

// An address that only a Sentinel has reported may be unreachable from this machine.
bool responds_as(Context& context, const fleet::Node& node, const std::string& run_id) {
    constexpr Millis timeout{1'000};
    const fleet::Call call{&node, {{"INFO", "server"}}};
    const fleet::Outcome outcome = std::move(context.fleet().exec({&call, 1}, Deadline::after(timeout)).front());
    return outcome.replies && redis::text_of(redis::parse_info(outcome.replies->front().text), "run_id") == run_id;
}

}  // namespace

void use_own_address(Context& context, fleet::Instance& instance, const Views& views) {
    fleet::Node& node = instance.nodes.front();
    const Result<redis::NodeView>& view = views.nodes.front();
    if (!view || node.aliases.empty() || net::is_socket_path(node.name)) return;
    const bool is_on_this_machine = model::is_loopback(node.address.host) && view->tcp_port == node.address.port;
    if (is_on_this_machine) return;
    const std::optional<net::HostPort> own = find_own_address(context, instance, views);
    if (!own) return;

    fleet::Node direct = node;
    direct.address = *own;
    std::ranges::replace(direct.aliases, *own, node.address);
    const bool is_named_by_flag = std::ranges::count(context.globals().named_nodes, node.name) > 0;
    if (!is_named_by_flag && !is_same_endpoint(*own, node.address)) direct.name = net::to_string(*own);
    if (responds_as(context, direct, view->run_id)) node = std::move(direct);
}

void pin_named_masters(Context& context, const fleet::Instance& instance, const Views& views) {
    for (size_t i = 0; i < instance.nodes.size(); i++)
        if (const Result<redis::NodeView>& view = views.nodes[i];
            instance.nodes[i].named && view && view->role == redis::Role::master)
            context.fleet().pin(instance.nodes[i], view->run_id);
}

}  // namespace redisctl::observe
