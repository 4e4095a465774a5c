// Which of the known systems an instance is, and by what one can tell. For users: docs/recipes.md.
#pragma once

#include "fleet/node.h"
#include "model/graph.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

struct System {
    std::string name;                   // design.md's word: "sb-replica" …
    std::vector<std::string> evidence;  // sentences
};

// Needs state.nodes and state.services. The variants of "spotahome" are told by the RedisFailover only, so they are
// never found here.
System recognise(const InstanceState& state, const Graph& graph);

// For pods of an unknown chart: whether every server that has a configuration file ignores at its next start what
// CONFIG REWRITE has written there.
bool loses_config(const InstanceState& state);

// Somebody else decides there who follows whom: a Sentinel, an operator, or nobody, because no node was ever meant to
// follow another. What changes roles there fights with them.
bool decided_elsewhere(std::string_view system);

// The refusal to change the roles of an instance whose operator elects the master; nullopt for any other instance.
std::optional<Error> operator_owns_roles(const InstanceState& state);

// What leads from several masters back to one: a command to paste, or where none can know which data matter, what to
// do.
std::string way_to_one_master(std::string_view system);

}  // namespace redisctl::model
