// The one rule for the address that replicas are given for their master. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::failover {

struct FollowedService {
    std::string name;
    net::HostPort address;
};

struct MasterAddress {
    // Leads to this node and no other, so a replica is always attached to it first.
    net::HostPort direct;
    // What the replicas must follow in the end, if they start as replicas of the master's Service or follow it now.
    std::optional<FollowedService> service;
};

// For a node that is the master, or is about to become it. The direct address is the first that exists:
//   1. its IP, if Kubernetes has taken its name out of DNS,
//   2. the address that its replicas, or else the Sentinels, use for it,
//   3. its DNS name, if replicas follow pods by name or the chart makes them do so,
//   4. the address that its present master lists, or else the one that redisctl uses.
MasterAddress address_to_follow(const InstanceState& state, const std::string& master);

// Whether the replica's master is a Service that moves with the master's role.
bool follows_master_service(const InstanceState& state, const NodeState& replica);

// Appends the steps that leave these replicas of plan.to following its Service; nothing if there is no such Service.
void add_service_following(const InstanceState& state, const std::vector<std::string>& replicas, changes::Plan& plan);

}  // namespace redisctl::failover
