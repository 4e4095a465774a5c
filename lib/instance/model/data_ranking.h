// The one ranking of the nodes' data, for `status`, `heal`, the emergency failover and the guard. Pure.
// Replication history decides first, and key counts next. A role or a route counts only if someone has chosen it:
// start scripts and deployment tools assign them without regard to the data.
#pragma once

#include "base/time.h"
#include "model/instance_state.h"
#include "redis/history.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::model {

enum class Confidence : uint8_t {
    none,      // the data has diverged, and no node is clearly better
    likely,    // enough for a recommendation
    presumed,  // enough to act on, with consent and after saving the other nodes' data
    proven,    // the node has every write of the others
};

// What a command knows besides the state.
struct RankingEvidence {
    // Whether the first node has writes that the second lacks, according to its backlog. Offsets also count pings.
    std::map<std::pair<std::string, std::string>, bool> has_extra_writes = {};
    // A replica that was linked this recently has every replicated write, whatever a restarted node has loaded.
    std::optional<Millis> longest_link_age = {};
    std::map<std::string, redis::Position> positions = {};  // by node, where more is known than the state shows
};

struct DataRanking {
    Confidence confidence = Confidence::none;
    std::vector<std::string> best = {};     // equally good nodes; empty without confidence
    std::string why = {};                   // about the best node: "it has more keys"
    std::vector<std::string> choices = {};  // without confidence: one node for each dataset that may be the best

    bool is_best(const std::string& node) const;
    // A best node, or else one that may be the best. At least one node must have been ranked.
    const std::string& first_choice() const { return best.empty() ? choices.front() : best.front(); }
};

using RankedNodes = std::vector<const NodeState*>;

// The nodes that respond and hold this instance's data, each process once. They point into the state.
RankedNodes data_holders(const InstanceState& state);

// Each node must have a view.
DataRanking rank_data(const InstanceState& state, const RankedNodes& nodes, const RankingEvidence& evidence = {});

// The node that a failover has made the master, as the Services record it; empty if none has. A selector that names the
// chart's initial master is no such record, because every deployment restores it.
std::string designated_master(const InstanceState& state);

// Whether `one` has more keys than redisctl's own expiring keys can explain.
bool has_more_keys(const redis::NodeView& one, const redis::NodeView& other);

// The disconnected replica whose data is better than that of the only master; nullptr if there is none.
const NodeState* better_than_master(const InstanceState& state);

// Whether the node is a disconnected replica with writes that its master lacks. Its next resync erases them.
enum class OwnWrites : uint8_t {
    none,
    unknown,  // the two have no common history, and their data shows no difference
    likely,
};
OwnWrites own_writes_of(const InstanceState& state, const NodeState& node);

// A master that has restarted as a replica and has more data than all that still follow it; nullptr if there is none.
// An emergency failover replaces the master, so only `heal` can keep this node.
const NodeState* best_restarted_master(const InstanceState& state);

// The ranking of an emergency failover's candidates. Their offsets decide within one history.
struct SurvivingHistory {
    std::string replid;        // of the replicas with the best data; empty if none has data, or the user must decide
    std::string why_not = {};  // if `replid` is empty
    std::vector<std::string> choices = {};  // if the user must decide; a single one is a recommendation
};
SurvivingHistory surviving_history(const InstanceState& state, const RankedNodes& replicas);

}  // namespace redisctl::model
