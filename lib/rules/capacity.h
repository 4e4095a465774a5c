// Hints that raise a limit. Pure.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

#include <cstdint>
#include <optional>
#include <string>

namespace redisctl::rules {

// Sets maxmemory on all nodes if they have the same limit now, so that they do not differ afterwards.
Hint set_maxmemory(const Findings& hints, const InstanceState& state, const NodeState& node, int64_t bytes);

// For a node at or near its maxmemory.
std::string more_memory_hint(const Findings& hints, const InstanceState& state, const NodeState& node);

// A repl-backlog-size that holds two minutes of writes at this rate, and is larger than the present one: "64mb".
std::string larger_backlog(const redis::NodeView& master, int64_t bytes_per_second);

}  // namespace redisctl::rules
