// Which of the known systems an instance is, and by what one can tell. For users: docs/systems.md.
#pragma once

#include "fleet/node.h"
#include "topology/graph.h"
#include "topology/picture.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::topology {

struct System {
    std::string name;                   // design.md's word: "sb-replica" …
    std::vector<std::string> evidence;  // sentences
};

// Needs picture.nodes and picture.services. "spotahome-bootstrap" is told by the RedisFailover only, so it is never
// found here.
System recognise(const fleet::Instance& instance, const Picture& picture, const Graph& graph);

// For pods of an unknown chart: whether every server that has a configuration file ignores at its next start what
// CONFIG REWRITE has written there.
bool loses_config(const fleet::Instance& instance, const Picture& picture);

// Somebody else decides there who follows whom: a Sentinel, an operator, or nobody, because no node was ever meant to
// follow another. What changes roles there fights with them.
bool decided_elsewhere(std::string_view system);

// What leads from several masters back to one: a command to paste, or where none can know which data matter, what to
// do.
std::string way_to_one_master(std::string_view system);

// The masters that answered, each process once.
std::vector<size_t> masters_of(const Picture& picture, const Graph& graph);

}  // namespace redisctl::topology
