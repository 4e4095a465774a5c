// Whose an operation is: of the system that has one of its servers, whatever the system was called on the command line.
// Pure.
#pragma once

#include "changes/plan/plan.h"
#include "fleet/node.h"
#include "net/endpoint.h"
#include "topology/picture.h"

#include <set>
#include <string>

namespace redisctl::changes {

// By what a system is known: in Kubernetes its names, else its servers. What is empty is not known.
struct SystemId {
    std::string context, ns, instance;
    std::set<std::string> servers;  // names, "host:port" of each address, run ids; Sentinels too
};

SystemId system_of(const Plan& plan);
SystemId system_of(const fleet::Instance& instance, const topology::Picture& picture);

bool same_system(const SystemId& a, const SystemId& b);

// As it stands in SystemId::servers: each name of this machine is one.
std::string server_key(const net::HostPort& address);

}  // namespace redisctl::changes
