#include "client_config/haproxy_match.h"

#include "base/text.h"
#include "topology/addresses.h"

#include <algorithm>

namespace redisctl::clients {

namespace {

constexpr uint16_t kRedisPort = 6379, kSentinelPort = 26379;

bool same(const net::HostPort& known, const HaproxyServer& server, const std::string& ns) {
    if (server.port && *server.port != known.port) return false;
    const std::string a = topology::plain_host(known.host), b = topology::plain_host(server.host);
    // "redis-0.redis-headless" is asked for in HAProxy's own namespace.
    return a == b || (!ns.empty() && a == b + "." + ns);
}

// A check may ask Sentinels who the master is, for another backend to go by.
bool asks_sentinels(const HaproxyBackend& backend) {
    return std::any_of(backend.steps.begin(), backend.steps.end(), [](const HaproxyStep& step) {
        return step.kind == HaproxyStep::Kind::send && lower(step.text).find("sentinel") != std::string::npos;
    });
}

bool speaks_redis(const HaproxyBackend& backend) {
    if (backend.redis_check != 0) return true;
    return std::any_of(backend.steps.begin(), backend.steps.end(), [](const HaproxyStep& step) {
        const std::string text = lower(step.text);
        return text.find("role:master") != std::string::npos || text.find("role:slave") != std::string::npos ||
               text.find("info replication") != std::string::npos || text.find("+pong") != std::string::npos;
    });
}

}  // namespace

bool leads_to_redis(const HaproxyBackend& backend, const std::optional<Upstream>& upstream) {
    if (backend.servers.empty()) return false;
    const bool sentinels = std::all_of(backend.servers.begin(), backend.servers.end(),
                                       [](const HaproxyServer& server) { return server.port == kSentinelPort; });
    if (sentinels || asks_sentinels(backend)) return false;
    if (speaks_redis(backend)) return true;
    return std::any_of(backend.servers.begin(), backend.servers.end(), [&](const HaproxyServer& server) {
        if (server.port == kRedisPort) return true;
        return upstream && !node_of(server, *upstream).empty();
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
