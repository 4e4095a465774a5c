// A virtual IP or the DNS name of a primary leaves its server when the master changes.
#pragma once

#include "base/time.h"
#include "fleet/fleet.h"
#include "fleet/node.h"
#include "net/endpoint.h"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace redisctl::fleet {

using Exec = std::function<std::vector<Outcome>(std::span<const Call>, Deadline)>;

// Where the process with this run ID responds: at the node's address, at an alias, or as a replica of the server that
// has the address now. nullopt if at none of them.
std::optional<net::HostPort> locate_process(const Exec& exec, const Node& node, const std::string& run_id,
                                            Deadline deadline);

// False for pods, sockets and loopback addresses.
bool may_lose_address(const Node& node);

}  // namespace redisctl::fleet
