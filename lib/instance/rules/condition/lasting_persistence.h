// Whether a node's persistence settings survive its restart, and the hints that make them. Pure.
#pragma once

#include "base/hint.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::rules {

// What a restart would leave of a node's AOF and save points. nullopt: nothing shows that it would change them.
struct PersistenceAtStart {
    std::optional<bool> has_aof, has_save_points;
};

bool is_persistence_parameter(std::string_view parameter);
// "appendonly yes", or "save" with save points.
bool enables_persistence(std::string_view parameter, std::string_view value);

// Whether the node starts from what CONFIG REWRITE writes. A pod's file must be on a persistent volume, and must not be
// regenerated.
bool has_lasting_config(const InstanceState& state, const NodeState& node);

// Where the node's settings must be to survive a restart: "the chart's values or the ConfigMap".
std::string place_of_settings(const InstanceState& state, const NodeState& node);

// The node's directives that are on now, and that a restart would turn off: "appendonly yes", "save 3600 1".
std::vector<std::string> persistence_lost_at_restart(const NodeState& node, const PersistenceAtStart& at_start);
// model::persists() for the node after a restart.
std::optional<bool> persists_after_restart(const NodeState& node, const PersistenceAtStart& at_start);

// The hint to add these directives to place_of_settings().
std::string keep_directives_hint(const InstanceState& state, const NodeState& node,
                                 const std::vector<std::string>& directives);

// The commands that turn persistence on, and what else makes it last on `node`. `flags` select the nodes.
std::string enable_persistence_hint(const InstanceState& state, const NodeState& node, const std::string& parameter,
                                    const std::string& value, const Hint::Words& flags);
// The same, to make the target of a planned switch persist as the master does. `instance_flags`: for a target of
// another instance.
std::string persist_like_master_hint(const InstanceState& state, const NodeState& master, const NodeState& target,
                                     Hint::Words instance_flags = {});

}  // namespace redisctl::rules
