// Plain hosts: behind NAT, a tunnel or a published port, the servers know each other by addresses that do not respond
// from here. Only a Sentinel that has read the ID there, or a live replication link, shows whose such an address is.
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

// Adds each new address at which a Sentinel is connected to a known process as an alias of that process, so that it
// need not be dialed. Pure.
void add_aliases_by_id(fleet::Instance& instance, const model::Answers& views);

// The index of the responding node that a live replication link proves to be at this address. Pure.
std::optional<size_t> find_owner(const net::HostPort& address, const std::vector<fleet::Node>& nodes,
                                 const model::Answers& views, const OwnAddresses& own);

struct ProvenAlias {
    size_t silent = 0, owner = 0;  // indexes of nodes
};

// A silent node that is only another address of a responding one. The first `named` nodes are never aliases. Pure.
// An address that merely could be an alias stays an unreachable node, because changes rely on the result.
std::optional<ProvenAlias> find_proven_alias(const std::vector<fleet::Node>& nodes, const model::Answers& views,
                                             size_t named, const OwnAddresses& own);

}  // namespace redisctl::observe
