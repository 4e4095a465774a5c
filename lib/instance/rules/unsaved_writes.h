// The finding about a disconnected replica with writes of its own. Pure.
#pragma once

#include "base/hint.h"
#include "model/instance_state.h"

#include <string>

namespace redisctl::rules {

// The arguments with which `heal` saves the replica's writes.
Hint::Words arguments_to_save(const InstanceState& state, const std::string& replica);

// Adds REPLICA_HAS_OWN_WRITES, and gives its hint to the findings whose repair would let the replica resync.
void report_unsaved_writes(InstanceState& state, const std::string& replica);

}  // namespace redisctl::rules
