// Plain hosts: behind NAT, a tunnel or a published port, the servers know each other by addresses that do not respond
// from here. No run ID can be read there, so only a live replication link can show whose such an address is.
#pragma once

#include "fleet/node.h"
#include "model/join.h"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::observe {

// By the name of a replica: the address under which it expects its master to list it. An unknown host is empty.
using OwnAddresses = std::map<std::string, net::HostPort>;

struct ProvenAlias {
    size_t silent = 0, owner = 0;  // indexes of nodes
};

// A silent node that is only another address of a responding one. The first `named` nodes are never aliases. Pure.
// An address that merely could be an alias stays an unreachable node, because changes rely on the result.
std::optional<ProvenAlias> find_proven_alias(const std::vector<fleet::Node>& nodes, const model::Answers& views,
                                             size_t named, const OwnAddresses& own);

}  // namespace redisctl::observe
