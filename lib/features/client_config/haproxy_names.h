// A haproxy.cfg usually has host names where Redis reports IP addresses, or the reverse.
#pragma once

#include "client_config/haproxy_backends.h"
#include "client_config/upstream.h"

#include <vector>

namespace redisctl::clients {

// On plain hosts, resolves the Redis servers that match no node as written, and adds each to its node's addresses.
void resolve_server_names(const std::vector<HaproxyBackend>& backends, Upstream& upstream);

}  // namespace redisctl::clients
