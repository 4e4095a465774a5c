// Plain hosts: the masters and replicas that the hosts and Sentinels report belong to the instance too.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "redis/sentinel_view.h"
#include "session/context.h"
#include "session/views.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::observe {

// Asks also what the one instance reports, until nothing new comes up. A server that is known by several addresses
// stays one node, with the others as its aliases. The run ID identifies an address that responds; for the others, see
// silent_addresses.h. Errors: not_found when the Sentinels watch several masters and none was named, or none of the
// name.
Result<void> ask_reported_nodes(Context& context, std::vector<fleet::Instance>& instances, std::vector<Views>& views);

// An address that a server reports is as that server sees it: its loopback is the host by which we reached it.
net::HostPort as_we_see(const std::string& host, std::optional<int64_t> port, const fleet::Node& reporter);

// The master of this name that the Sentinel watches, with an empty name the first; nullptr: there is none.
const redis::SentinelMaster* watched_master(const redis::SentinelView& view, const std::string& name);

bool known_as(const fleet::Node& node, const net::HostPort& address);
bool any_known_as(const std::vector<fleet::Node>& nodes, const net::HostPort& address);

}  // namespace redisctl::observe
