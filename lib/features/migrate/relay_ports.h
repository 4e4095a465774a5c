// Relays replication between two instances that cannot reach each other. For each master, redisctl opens a relay port
// to the other one: inside the pod, or on this machine for a plain host.
#pragma once

#include "base/result.h"
#include "fleet/relay.h"
#include "migrate/pod_relay.h"
#include "migrate/sides.h"
#include "model/instance_state.h"
#include "net/endpoint.h"
#include "session/context.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace redisctl::migrate {

// The address at which this node reaches the relay port. Errors: unreachable.
Result<net::HostPort> relay_address_for(const fleet::Node& node, uint16_t port);

// Opens a relay port in the pod of `beside`. Errors: forbidden, unreachable and timeout for a pod that cannot be read.
Result<std::unique_ptr<PodRelay>> open_pod_relay(Context& context, const fleet::Node& beside,
                                                 const fleet::Node& leads_to, uint16_t port,
                                                 std::function<std::unique_ptr<fleet::Passage>()> passage);

class RelayPorts {
  public:
    // Opens both relay ports. Errors: forbidden, unreachable and timeout for a pod that cannot be read.
    static Result<std::unique_ptr<RelayPorts>> open(Context& context, const InstanceState& state, const Sides& sides);

    struct State {
        std::string node, leads_to;
        net::HostPort address;
        bool open = false;
    };
    std::vector<State> states() const;
    // The relay errors since the last call.
    std::vector<Error> take_errors();
    // The error of a pod in which no program can listen, if there is one. Call it before take_errors().
    Result<void> check_listeners();

  private:
    struct RelayPort {
        State state;
        std::unique_ptr<PodRelay> in_pod;
        std::unique_ptr<fleet::Relay> here;
    };

    Result<void> add(Context& context, const fleet::Node& beside, const fleet::Node& leads_to, uint16_t port,
                     bool translated);

    std::vector<RelayPort> relays_;
};

}  // namespace redisctl::migrate
