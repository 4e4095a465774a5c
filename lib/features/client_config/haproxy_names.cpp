#include "client_config/haproxy_names.h"

#include "client_config/haproxy_match.h"
#include "net/resolve.h"

#include <algorithm>
#include <map>
#include <string>

namespace redisctl::clients {

void resolve_server_names(const std::vector<HaproxyBackend>& backends, Upstream& upstream) {
    if (upstream.in_kubernetes()) return;
    std::map<std::string, std::vector<std::string>> resolved;
    const auto addresses_of = [&](const std::string& host) -> const std::vector<std::string>& {
        if (!resolved.contains(host)) resolved[host] = net::resolve(host);
        return resolved[host];
    };
    for (const HaproxyBackend& backend : backends)
        for (const HaproxyServer& server : backend.servers) {
            const bool is_literal = server.count <= 1 && server.host.find_first_of("/$@") == std::string::npos;
            if (!is_literal || !node_of(server, upstream).empty()) continue;
            for (UpstreamNode& node : upstream.nodes) {
                if (server.port.value_or(node.address.port) != node.address.port) continue;
                const std::vector<std::string>& addresses = addresses_of(server.host);
                if (addresses.empty()) upstream.unresolved_hosts.insert(server.host);
                if (std::ranges::find_first_of(addresses, addresses_of(node.address.host)) != addresses.end())
                    node.also.push_back({server.host, node.address.port});
            }
        }
}

}  // namespace redisctl::clients
