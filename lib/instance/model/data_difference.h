// Whether a replica holds its master's data, as far as INFO shows it. Pure.
#pragma once

#include "model/instance_state.h"
#include "redis/node_view.h"

#include <optional>
#include <string>

namespace redisctl::model {

struct KeyDifference {
    std::string text;         // "db0 has 1 key, but 101 on the master"
    bool lacks_keys = false;  // false: the replica only has additional keys
    // Both were read at the same offset. Otherwise one command in between, such as FLUSHDB, may explain it.
    bool is_certain = false;
};

// nullopt if the writes between the two offsets can explain the key counts, or the histories differ.
std::optional<KeyDifference> compare_keys(const redis::DataSummary& master, const redis::DataSummary& replica);

// The master of a replica that is linked to it, if both have reported their data; otherwise nullptr.
const NodeState* linked_master(const InstanceState& state, const NodeState& replica);

// "it failed to apply 3 commands from its master"; empty if there were none.
std::string replication_errors(const redis::DataSummary& replica);

// Why the replica may not hold its master's data, also if that is not certain; empty if nothing suggests it.
std::string doubt_about_data(const InstanceState& state, const NodeState& replica);

}  // namespace redisctl::model
