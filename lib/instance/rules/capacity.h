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

// What holds the node's memory, largest first, as a clause to append to a message. Empty if unknown.
std::string memory_holders(const NodeState& node);

// How to free the memory if something other than the data holds most of it; otherwise empty.
std::string memory_overhead_hint(const Findings& hints, const NodeState& node);

std::string unread_replies_hint(const Findings& hints, const NodeState& node);

// For a master with repeated full resyncs. Empty unless its limit for the replicas' buffers may be their cause.
std::string replica_buffer_hint(const Findings& hints, const NodeState& master);

// For a node at or near its maxmemory.
std::string more_memory_hint(const Findings& hints, const InstanceState& state, const NodeState& node);

// Sets a larger repl-backlog-size, for two minutes of writes at this rate; only advice if that could refuse writes.
std::string larger_backlog_hint(const Findings& hints, const redis::NodeView& master, int64_t bytes_per_second);

}  // namespace redisctl::rules
