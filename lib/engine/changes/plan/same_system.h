// Decides which instance an operation belongs to: the one that has one of its servers, whatever name the command line
// used. No I/O.
#pragma once

#include "changes/plan/plan.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "net/endpoint.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl::changes {

// An instance is identified by its names and its cluster in Kubernetes, and otherwise by its servers. Empty members are
// unknown.
struct SystemId {
    std::string context, ns, instance;
    std::set<std::string> servers;         // names, and "host:port" of each address
    std::set<std::string> sentinels = {};  // they can monitor several masters, so they count only with the names
    std::set<std::string> run_ids = {};
    std::vector<std::string> identity = {};  // as Plan::identity
    std::string master_name = {};            // in the Sentinels; journals do not record it
};

SystemId system_of(const Plan& plan);
// Lacks the cluster, which session/identity.h adds.
SystemId system_of(const InstanceState& state);

bool same_system(const SystemId& a, const SystemId& b);

// The entry for SystemId::servers. All loopback names map to one.
std::string server_key(const net::HostPort& address);

}  // namespace redisctl::changes
