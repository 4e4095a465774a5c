#include "migrate/relay_ports.h"

#include "fleet/relay_port.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "migrate/checks.h"
#include "migrate/joined_instance.h"
#include "migrate/translation.h"
#include "net/own_address.h"
#include "session/node_container.h"

#include <algorithm>
#include <utility>

namespace redisctl::migrate {

namespace {

constexpr Millis connected_in{5'000}, read_in{10'000};

// Try the Redis container first: it is the most likely to have the program.
Result<std::vector<std::string>> containers_of(kube::Client& client, const fleet::Node& node) {
    const Deadline deadline = Deadline::after(read_in);
    TRY_ASSIGN(const kube::Pod pod, kube::await(client, kube::read_pod(client, node.ns, node.pod, deadline), deadline));
    fleet::Node own = node;
    own.name = node.pod;
    const std::string first = container_of(pod, own);
    std::vector<std::string> names;
    names.reserve(pod.containers.size());
    for (const kube::Container& container : pod.containers) names.push_back(container.name);
    std::stable_partition(names.begin(), names.end(), [&](const std::string& name) { return name == first; });
    return names;
}

}  // namespace

Result<net::HostPort> relay_address_for(const fleet::Node& node, uint16_t port) {
    if (!node.pod.empty()) return net::HostPort{"127.0.0.1", port};
    TRY_ASSIGN(net::Route route, net::route_to(node.address));
    return net::HostPort{std::move(route.own), port};
}

Result<std::unique_ptr<PodRelay>> open_pod_relay(Context& context, const fleet::Node& beside,
                                                 const fleet::Node& leads_to, uint16_t port,
                                                 std::function<std::unique_ptr<fleet::Passage>()> passage) {
    kube::Client& client = *context.dialer().client_of(beside);
    TRY_ASSIGN(std::vector<std::string> containers, containers_of(client, beside));
    return std::make_unique<PodRelay>(context.dialer(), client,
                                      PodPort{beside.ns, beside.pod, std::move(containers), port}, leads_to,
                                      context.tls(leads_to), std::move(passage), connected_in);
}

Result<std::unique_ptr<RelayPorts>> RelayPorts::open(Context& context, const InstanceState& state, const Sides& sides) {
    const fleet::Node &source = node_named(state, sides.source), &target = node_named(state, sides.target);
    auto relay_ports = std::make_unique<RelayPorts>();
    TRY(relay_ports->add(context, target, source, fleet::relay_port_to_old, needs_translation(state, sides)));
    TRY(relay_ports->add(context, source, target, fleet::relay_port_to_new, false));
    return relay_ports;
}

Result<void> RelayPorts::add(Context& context, const fleet::Node& beside, const fleet::Node& leads_to, uint16_t port,
                             bool translated) {
    RelayPort& relay = relays_.emplace_back();
    TRY_ASSIGN(const net::HostPort address, relay_address_for(beside, port));
    relay.state = {beside.name, leads_to.name, address};
    const auto passage = [translated] { return carried(translated); };
    fleet::Dialer& dialer = context.dialer();
    if (dialer.client_of(beside) != nullptr) {
        TRY_ASSIGN(relay.in_pod, open_pod_relay(context, beside, leads_to, port, passage));
        return {};
    }
    TRY_ASSIGN(const net::Route route, net::route_to(beside.address));
    TRY_ASSIGN(relay.here, fleet::Relay::listen(
                               dialer, {address.host, port, route.peer, passage, context.tls(leads_to)}, connected_in));
    relay.here->lead_to(leads_to);
    return {};
}

std::vector<RelayPorts::State> RelayPorts::states() const {
    std::vector<State> states;
    for (const RelayPort& relay : relays_) {
        states.push_back(relay.state);
        states.back().open = relay.here || relay.in_pod->is_open();
    }
    return states;
}

Result<void> RelayPorts::check_listeners() {
    for (RelayPort& relay : relays_) {
        if (!relay.in_pod || !relay.in_pod->lacks_listener()) continue;
        if (std::optional<Error> error = relay.in_pod->take_error()) return fail(std::move(*error));
    }
    return {};
}

std::vector<Error> RelayPorts::take_errors() {
    std::vector<Error> errors;
    for (RelayPort& relay : relays_) {
        if (relay.here)
            for (Error& error : relay.here->take_errors()) errors.push_back(std::move(error));
        else if (auto error = relay.in_pod->take_error())
            errors.push_back(std::move(*error));
    }
    return errors;
}

}  // namespace redisctl::migrate
