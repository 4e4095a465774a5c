// The replication tree as a Mermaid flowchart, which wikis and Git hosts draw:
// https://mermaid.js.org/syntax/flowchart.html
#pragma once

#include "observe/roles.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace redisctl {

struct Place {
    std::string zone;                  // empty: unknown, or the cluster has none
    std::vector<std::string> volumes;  // the pod's claims
};
using Places = std::map<std::pair<std::string, std::string>, Place>;  // by the instance's full name and the node

// Zones are labels of Kubernetes nodes. Reading them needs a ClusterRole; without one, they are omitted.
// Errors: interrupted.
Result<Places> places_of(Context& context, const fleet::Found& found);

// Draws each instance as a box. Arrows lead from a master to its replicas (labeled with the lag), from a Service to its
// endpoints, and (dotted) from the Sentinels to the master that they report.
std::string mermaid(const std::vector<InstanceState>& states, const Places& places);

}  // namespace redisctl
