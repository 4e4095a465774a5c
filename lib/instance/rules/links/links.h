// An instance as a set of links, and why a link does not work. Pure.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"
#include "rules/sentinel_links.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::rules {

struct LinkEnd {
    const fleet::Node* node = nullptr;         // nullptr: an address that no node of the instance has
    const ProcessState* inspection = nullptr;  // nullptr: it does not answer
    const NodeState* redis = nullptr;          // one of these two
    const SentinelState* sentinel = nullptr;

    const std::string& name() const { return node->name; }
};

// `from` connects to `to`: a replica to its master, a Sentinel to a node or to another Sentinel.
struct Link {
    LinkEnd from, to;
    LinkState state = LinkState::up;
    std::string host;  // the address that `from` uses; empty if that is not known yet
    int64_t port = 0;

    bool is_replication() const { return from.redis != nullptr; }
    bool is_broken() const { return state == LinkState::down || state == LinkState::refused; }
    bool is_in_trouble() const { return state != LinkState::up && state != LinkState::standby; }
};

// Existing links first, then standby links. A failover needs one between any two nodes; each node is taken once as the
// replica and once as the master, so that their number grows linearly.
std::vector<Link> links_of(const InstanceState& state);

enum class Layer : uint8_t { address, tls, login, permissions, capacity, version, disk, timing, unknown };

struct LinkFault {
    Layer layer = Layer::unknown;
    std::string node;     // where the setting is
    std::string setting;  // "masterauth"; links with the same node and setting have the same fault
    std::string why, fix;
    bool blocks_votes = false;     // no Sentinel can ask `node` for its vote
    std::string fix_command = {};  // the command of `fix`, if that changes roles
};

// Walks the layers and returns the first that the evidence shows to fail. For a broken link without such evidence the
// layer is `unknown`, and the fix names the log to read.
std::optional<LinkFault> diagnose(const InstanceState& state, const Link& link);

struct FaultyLink {
    Link link;
    LinkFault fault;
};
// All links that have a fault, those in trouble first.
std::vector<FaultyLink> faulty_links(const InstanceState& state);

// The commands that any link needs at its target.
std::set<std::string> commands_of_links();

}  // namespace redisctl::rules
