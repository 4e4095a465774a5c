// The plain hosts that a plan names.
#pragma once

#include "changes/plan/plan.h"
#include "net/endpoint.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl::changes {

// Skips the names of pods, such as "shop/redis-0" in a migration to Kubernetes.
std::vector<net::HostPort> addresses_in(const std::vector<std::string>& names, uint16_t default_port);

// The servers, without the Sentinels.
std::vector<net::HostPort> hosts_in(const Plan& plan);

}  // namespace redisctl::changes
