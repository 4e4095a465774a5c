// The step that points replicas at the master's Service. It is stored as a Send whose undo has the master's own
// address, so that released versions can read the journal. The executor runs it with move_to_service().
#pragma once

#include "changes/plan/plan.h"
#include "net/endpoint.h"
#include "redis/node_view.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::changes {

struct ServiceMove {
    std::string service;
    net::HostPort address;  // of the Service, as the replicas spell it
    net::HostPort direct;   // of the master itself
    std::vector<std::string> replicas;

    bool is_followed_by(const redis::NodeView& view) const {
        return view.role == redis::Role::replica && view.master_host == address.host &&
               view.master_port == address.port;
    }
};

// Its failure is only a warning, because the replicas then still follow the master's own address.
void add_service_step(Plan& plan, const ServiceMove& move);

// The address in the action's first REPLICAOF.
std::optional<net::HostPort> first_replicaof_address(const Action& action);

// nullopt for any other step.
std::optional<ServiceMove> service_move_of(const Step& step);

// Whether the replica follows the Service of this plan's step, wherever that leads.
bool follows_planned_service(const Plan& plan, const redis::NodeView& replica);

}  // namespace redisctl::changes
