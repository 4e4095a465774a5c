#include "client_config/haproxy_match.h"

#include "base/text.h"
#include "model/addresses.h"

#include <algorithm>

namespace redisctl::clients {

namespace {

constexpr uint16_t kRedisPort = 6379, kSentinelPort = 26379;

bool same(const net::HostPort& known, const HaproxyServer& server, const std::string& ns) {
    if (server.port && *server.port != known.port) return false;
    const std::string a = model::plain_host(known.host), b = model::plain_host(server.host);
    // A short name such as "redis-0.redis-headless" resolves in HAProxy's own namespace.
    return a == b || (!ns.empty() && a == b + "." + ns);
}

// A check may query Sentinels for the master, so that another backend can route by the result.
bool asks_sentinels(const HaproxyStep& step) {
    return step.kind == HaproxyStep::Kind::send && lower(step.text).find("sentinel") != std::string::npos;
}

bool speaks_redis(const HaproxyStep& step) {
    const auto has = [text = lower(step.text)](const char* part) { return text.find(part) != std::string::npos; };
    return has("role:master") || has("role:slave") || has("info replication") || has("+pong");
}

}  // namespace

bool expects_role_of_sentinels(const HaproxyBackend& backend) {
    const auto is_sentinel = [](const HaproxyServer& server) {
        return server.check && server.check_port.value_or(server.port.value_or(0)) == kSentinelPort &&
               server.port == kSentinelPort;
    };
    const auto expects_role = [](const HaproxyStep& step) {
        return step.kind == HaproxyStep::Kind::expect && !step.negated && step.text.starts_with("role:");
    };
    return !backend.servers.empty() && std::ranges::all_of(backend.servers, is_sentinel) &&
           std::ranges::any_of(backend.steps, expects_role);
}

bool leads_to_redis(const HaproxyBackend& backend, const std::optional<Upstream>& upstream) {
    const auto is_sentinel = [](const HaproxyServer& server) { return server.port == kSentinelPort; };
    if (std::ranges::all_of(backend.servers, is_sentinel) || std::ranges::any_of(backend.steps, asks_sentinels))
        return false;
    if (backend.redis_check != 0 || std::ranges::any_of(backend.steps, speaks_redis)) return true;
    return std::ranges::any_of(backend.servers, [&](const HaproxyServer& server) {
        return server.port == kRedisPort || (upstream && !node_of(server, *upstream).empty());
    });
}

std::string node_of(const HaproxyServer& server, const Upstream& upstream) {
    for (const UpstreamNode& node : upstream.nodes) {
        const auto matches = [&](const net::HostPort& address) { return same(address, server, upstream.ns); };
        if (matches(node.address) || std::ranges::any_of(node.also, matches)) return node.name;
    }
    return {};
}

bool has_cluster_ip(const HaproxyServer& server, const Upstream& upstream) {
    return std::ranges::any_of(upstream.cluster_ip_services,
                               [&](const net::HostPort& address) { return same(address, server, upstream.ns); });
}

bool is_dns_name(std::string_view host) {
    if (host.empty() || host == "localhost" || host.find_first_of("/$@:") != std::string_view::npos) return false;
    return host.find_first_not_of("0123456789.") != std::string_view::npos;
}

std::string address_text(const HaproxyServer& server) {
    return server.port ? net::to_string({server.host, *server.port}) : server.host;
}

}  // namespace redisctl::clients
