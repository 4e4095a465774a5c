// The connections of Sentinels to nodes and to each other, as the Sentinels themselves report them. Pure.
#pragma once

#include "fleet/node.h"
#include "model/instance_state.h"
#include "rules/findings.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl::rules {

enum class LinkState : uint8_t {
    up,
    down,
    refused,     // connected, but PING is answered with an error
    unknown_to,  // the Sentinel has not discovered the other end, or that has just started
    resyncing,   // replication only: a full resync is running
    standby,     // replication only: the link is needed after a failover
};

struct SentinelLink {
    size_t sentinel = 0;
    bool to_sentinel = false;
    size_t target = 0;  // an index of state.sentinels or state.nodes
    LinkState state = LinkState::up;
    std::string host;  // the address that the Sentinel uses; empty if it knows none
    int64_t port = 0;
};

// From each Sentinel that watches a node of the instance to each other process that answers redisctl.
std::vector<SentinelLink> sentinel_links(const InstanceState& state);

// Broken links, too few votes, no replica to promote, and addresses that clients cannot use.
void find_about_sentinel_links(Findings& out, const InstanceState& state);

// True if the Sentinel gives clients on other machines a loopback address.
bool names_loopback(const SentinelState& sentinel);

}  // namespace redisctl::rules
