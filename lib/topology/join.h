// fleet's instance + each node's own view → Picture.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "redis/node_view.h"
#include "redis/sentinel_view.h"
#include "topology/picture.h"

#include <string>
#include <vector>

namespace redisctl::topology {

// The result of a connection through a proxy. Neither is set if it was not probed, or was silent.
struct ProxyAnswer {
    std::string run_id;   // of the server that answered
    bool closes = false;  // it refused or closed the connection, as HAProxy does without a healthy backend
};

// What the nodes answered, in the order of instance.nodes and instance.sentinels, one for each.
struct Answers {
    std::vector<Result<redis::NodeView>> nodes;
    std::vector<Result<redis::SentinelView>> sentinels;
    std::vector<ProxyAnswer> proxies = {};  // in the order of instance.proxies; empty if they were not asked
};

// The answers that the picture was made of, without those of proxies.
Answers reported_views(const Picture& picture);

// Recognises the system, resolves addresses to nodes (pod IP, <pod>.<service>… names, announced names, Service cluster
// IPs), computes lag, hears the witnesses, and lists the findings. `system_override` (--system) replaces the recognised
// one when not empty; findings with an `ignored` code are left out.
Picture join(const fleet::Instance& instance, const Answers& answers, const std::string& system_override = {},
             const std::vector<std::string>& ignored = {});

}  // namespace redisctl::topology
