// Two systems that cannot reach each other: redisctl reaches both, and carries the replication. Beside each one's
// master it opens a port that leads to the other one, in the pod itself, or for a plain host on this machine.
#pragma once

#include "base/result.h"
#include "fleet/relay.h"
#include "health/facts.h"
#include "migrate/pod_relay.h"
#include "migrate/sides.h"
#include "net/endpoint.h"
#include "session/context.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace redisctl::migrate {

// Where this node finds the door with that port. Errors: unreachable.
Result<net::HostPort> door_beside(const fleet::Node& node, uint16_t port);

class Doors {
  public:
    // Both. Errors: forbidden, unreachable and timeout for a pod that cannot be read.
    static Result<std::unique_ptr<Doors>> open(Context& context, const failover::Facts& facts, const Sides& sides);

    struct State {
        std::string node, leads_to;
        net::HostPort address;
        bool open = false;
    };
    std::vector<State> states() const;
    // What broke since the last call.
    std::vector<Error> take_errors();

  private:
    struct Door {
        State state;
        std::unique_ptr<PodRelay> in_pod;
        std::unique_ptr<fleet::Relay> here;
    };

    Result<void> add(Context& context, const fleet::Node& beside, const fleet::Node& leads_to, uint16_t port,
                     bool translated);

    std::vector<Door> doors_;
};

}  // namespace redisctl::migrate
