// Evaluates a plan's conditions against the current state. All nodes that they name are queried in parallel.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "redis/node_view.h"

#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::changes {

enum class Truth { yes, no, unknown };  // unknown: the node or the API did not answer

struct Holds {
    Truth truth = Truth::unknown;
    std::string found;  // the actual state: "redis-1 is a replica, its link is down"; empty if the condition holds

    static Holds yes() { return {Truth::yes, {}}; }
    static Holds no(std::string found) { return {Truth::no, std::move(found)}; }
    static Holds yes_if(bool holds, std::string found) { return holds ? yes() : no(std::move(found)); }
};

// By node. A node that does not answer has an error.
using NodeViews = std::map<std::string, Result<redis::NodeView>>;

// Reads the nodes' state in one round trip.
NodeViews look_at(InstanceClient& client, std::span<const std::string> nodes, Deadline deadline);

// Also reads their key counts, and asks again on a connection that was closed.
NodeViews look_at_data(InstanceClient& client, const std::vector<std::string>& nodes, Millis timeout);

// One result for each condition, in order.
std::vector<Holds> examine(InstanceClient& client, const Plan& plan, std::span<const Condition> conditions,
                           Deadline deadline);

// The first condition that does not hold; otherwise the first unknown one; otherwise yes.
Holds all_hold(InstanceClient& client, const Plan& plan, std::span<const Condition> conditions, Deadline deadline);

// Polls until all conditions hold. Returns the last result at the deadline, or when interrupted.
Holds await(InstanceClient& client, const Plan& plan, std::span<const Condition> conditions, Deadline deadline);

// The ready endpoints: their pods, or their addresses if they have no pod.
std::set<std::string> ready_pods(const std::vector<kube::EndpointSlice>& slices);

// Whether the plan lists this address for the node.
bool is_address_of(const Plan& plan, const std::string& node, const std::string& host, int64_t port);

}  // namespace redisctl::changes
