// The address that other servers are given for a node. One that redisctl uses may mean something else from where they
// stand: a loopback address, or the near end of a tunnel.
#pragma once

#include "model/instance_state.h"

#include <cstddef>
#include <optional>

namespace redisctl::failover {

// `known`, unless it is a loopback address in a system that spans machines. nullopt: no usable address is known.
std::optional<net::HostPort> address_for_others(const InstanceState& state, size_t node, const net::HostPort& known);

}  // namespace redisctl::failover
