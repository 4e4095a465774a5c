// The two instances of a migration, and its stage. The stage follows from the replication topology, so it is not
// stored. Pure.
#pragma once

#include "base/result.h"
#include "migrate/places.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

enum class Stage {
    apart,    // neither follows the other
    follows,  // the target follows the source
    moved,    // the source follows the target
};
std::string_view stage_name(Stage stage);  // "apart", "follows", "moved"

struct Sides {
    std::string source, target;  // each instance's root: its master, or the replica of the other instance
    Stage stage = Stage::apart;

    bool from_hosts = true;   // the source is named by its host; else the command line has it already
    Hint::Words to_instance;  // see Places

    // The relay address that the replicating side uses, if any (relay_ports.h).
    std::optional<net::HostPort> relay_address = {};

    const std::string& master() const { return stage == Stage::moved ? target : source; }
    // The command "redisctl migrate VERB" with the flags for both instances.
    Hint line(std::string_view verb) const;
};

const fleet::Node& node_named(const InstanceState& state, const std::string& name);
bool is_among(const std::vector<std::string>& names, const std::string& name);

// Marks the plain hosts of the new instance, which have no labels: those in `known`, or else the target and its direct
// and chained replicas. Sentinels mix the replicas of both instances later.
void mark_new_hosts(InstanceState& state, const Sides& sides, const std::vector<std::string>& known);
// This node, followed by the other nodes of its instance that answer.
std::vector<std::string> side_of(const InstanceState& state, const std::string& node);
// side_of() without the node itself.
std::vector<std::string> replicas_of(const InstanceState& state, const std::string& node);

// A host from the user may be any node of its instance while the instances are apart; later it must be the replication
// root. Errors: refused, if a node does not answer or both are the same node.
Result<Sides> sides_of(const InstanceState& state, const Places& places);

}  // namespace redisctl::migrate
