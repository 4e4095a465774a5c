#include "promotion/node_address.h"

#include "model/addresses.h"
#include "model/replication.h"
#include "promotion/checks/pre_checks_parts.h"
#include "promotion/master_address.h"
#include "promotion/switch_input.h"

#include <fmt/core.h>

namespace redisctl::failover {

std::optional<net::HostPort> address_for_others(const InstanceState& state, size_t node, const net::HostPort& known) {
    const NodeState& place = state.nodes[node];
    const NodeState& status = state.nodes[node];
    if (!place.pod.empty() || !status.view || !model::is_loopback(known.host)) return known;
    if (!spans_machines(state)) {
        // The near end of a tunnel has its own port.
        const bool tunnel = known == place.address && status.view->tcp_port.value_or(0) != 0;
        return net::HostPort{known.host, tunnel ? static_cast<uint16_t>(*status.view->tcp_port) : known.port};
    }
    if (status.settings)
        if (const redis::AttachedReplica announced = redis::as_announced(*status.settings, *status.view);
            !announced.host.empty() && !model::is_loopback(announced.host))
            return net::HostPort{announced.host, announced.port};
    // An alias is an address at which a server or a Sentinel reported the same process.
    for (const net::HostPort& address : place.aliases)
        if (!model::is_loopback(address.host)) return address;
    return model::is_loopback(place.address.host) ? status.external_address : place.address;
}

void check_address(const InstanceState& state, const std::string& node, Checks& out) {
    const std::optional<size_t> index = state.index_of(node);
    if (!index) return;
    const SwitchNode known = switch_node_for(state, *index);
    const net::HostPort followed = address_to_follow(state, node).direct;
    if (address_for_others(state, *index, {known.host, static_cast<uint16_t>(known.port)}) ||
        address_for_others(state, *index, followed))
        return;
    Verdicts(out, "address", node, "an address that the other servers can reach",
             "pass a reachable address with --host, or run this on the node: CONFIG SET replica-announce-ip ADDRESS")
        .block(fmt::format("the only known address is {}, which refers to a different server on each machine",
                           followed.host));
}

}  // namespace redisctl::failover
