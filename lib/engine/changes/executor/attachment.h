// Attaches a replica and verifies its link. The caller has checked that the replica's data may be replaced.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "changes/plan/service_step.h"
#include "net/endpoint.h"

#include <string>
#include <vector>

namespace redisctl::changes {

inline constexpr const char* not_linked_reason = "NOT_LINKED";
inline constexpr const char* service_not_followed_reason = "SERVICE_NOT_FOLLOWED";

enum class LinkState {
    down,
    other_source,  // another server than the master feeds the replica
    syncing,       // the master has accepted it for a full resync
    in_sync,       // the master lists it, and it has the master's replication ID
};

// Points `node` at `address`, and waits up to 3 s for its link to plan.to. `with`: commands for the same transaction.
// A node without a replication login gets the instance's.
// Errors: those of the node or its connection, after which it may be attached all the same; interrupted.
Result<LinkState> attach_replica(InstanceClient& client, const Plan& plan, const std::string& node,
                                 const net::HostPort& address, const std::vector<Words>& with = {});

// Moves replicas that are in sync with plan.to from its own address to the Service's, one at a time and by a partial
// resync. A late kube-proxy can lead a replica to itself or to another replica; it then returns to the master's own
// address, and tries again until `timeout`. Nothing moves while another node could serve other data.
// Errors: conflict (SERVICE_NOT_FOLLOWED), interrupted.
Result<void> move_to_service(InstanceClient& client, const Plan& plan, const ServiceMove& move, Millis timeout);

}  // namespace redisctl::changes
