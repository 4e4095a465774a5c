// Joins the views of single processes: resolves addresses to nodes, and derives links, lag, routes and masters.
#pragma once

#include "base/result.h"
#include "model/graph.h"
#include "model/instance_state.h"
#include "model/services.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl::model {

// The replies of a fleet::Instance's processes, in its order. They exist only until the state is made.
struct Answers {
    std::vector<Result<redis::NodeView>> nodes;
    std::vector<Result<redis::SentinelView>> sentinels;
    std::vector<ProxyAnswer> proxies = {};                               // empty if they were not asked
    std::map<size_t, std::vector<redis::ConnectedClient>> clients = {};  // of the few nodes that were asked, by index
};

// A state with these views, and nothing derived yet.
InstanceState with_views(const fleet::Instance& instance, const Answers& answers);

// Sets all derived members. `system_override` (--system) replaces the recognized system.
Graph join(InstanceState& state, const std::vector<ProxyAnswer>& proxies = {}, const std::string& system_override = {});

// After later readings: derives links, lag and masters again. The system, the routes and the findings stay.
void rejoin(InstanceState& state);

}  // namespace redisctl::model
