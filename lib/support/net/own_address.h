// Which address of this machine leads to another one: what that one can connect back to, unless something translates
// addresses between the two.
#pragma once

#include "base/result.h"
#include "net/endpoint.h"

#include <string>

namespace redisctl::net {

struct Route {
    std::string own, peer;  // IPs
};

// Asks the routing table; nothing is sent. Errors: unreachable.
Result<Route> route_to(const HostPort& peer);

}  // namespace redisctl::net
