// Decides which instance an operation belongs to: the one that has one of its servers, whatever name the command line
// used. No I/O.
#pragma once

#include "changes/plan/plan.h"
#include "fleet/node.h"
#include "net/endpoint.h"
#include "topology/picture.h"

#include <set>
#include <string>

namespace redisctl::changes {

// An instance is identified by its names in Kubernetes, and otherwise by its servers. Empty members are unknown.
struct SystemId {
    std::string context, ns, instance;
    std::set<std::string> servers;         // names, "host:port" of each address, run ids
    std::set<std::string> sentinels = {};  // they can monitor several masters, so they count only with `instance`
};

SystemId system_of(const Plan& plan);
SystemId system_of(const fleet::Instance& instance, const topology::Picture& picture);

bool same_system(const SystemId& a, const SystemId& b);

// The entry for SystemId::servers. All loopback names map to one.
std::string server_key(const net::HostPort& address);

}  // namespace redisctl::changes
