#include "failover/node_address.h"

#include "failover/checks/pre_checks_parts.h"
#include "failover/switch_input.h"
#include "topology/addresses.h"

#include <fmt/core.h>

namespace redisctl::failover {

std::optional<net::HostPort> address_for_others(const Facts& facts, size_t node, const net::HostPort& known) {
    const fleet::Node& place = facts.instance.nodes[node];
    const NodeFacts& state = facts.nodes[node];
    if (!place.pod.empty() || !state.view || !topology::is_loopback(known.host)) return known;
    if (!spans_machines(facts)) {
        // The near end of a tunnel has its own port.
        const bool tunnel = known == place.address && state.view->tcp_port.value_or(0) != 0;
        return net::HostPort{known.host, tunnel ? static_cast<uint16_t>(*state.view->tcp_port) : known.port};
    }
    if (state.settings)
        if (const redis::AttachedReplica announced = redis::as_announced(state.settings->values, *state.view);
            !announced.host.empty() && !topology::is_loopback(announced.host))
            return net::HostPort{announced.host, announced.port};
    // An alias is an address at which a server or a Sentinel reported the same process.
    for (const net::HostPort& address : place.aliases)
        if (!topology::is_loopback(address.host)) return address;
    return topology::is_loopback(place.address.host) ? state.external_address : place.address;
}

void check_address(const Facts& facts, const std::string& node, Checks& out) {
    const std::optional<size_t> index = facts.index_of(node);
    if (!index) return;
    const SwitchNode known = switch_node_for(facts, *index);
    const net::HostPort followed = address_to_follow(facts, node);
    if (address_for_others(facts, *index, {known.host, static_cast<uint16_t>(known.port)}) ||
        address_for_others(facts, *index, followed))
        return;
    Verdicts(out, "address", node, "an address that the other servers can reach",
             "pass a reachable address with --host, or run this on the node: CONFIG SET replica-announce-ip ADDRESS")
        .block(fmt::format("the only known address is {}, which refers to a different server on each machine",
                           followed.host));
}

}  // namespace redisctl::failover
