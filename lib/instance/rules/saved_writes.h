// Writes that a guard has saved to a file. It notes the newest file on the master Services, which `status` reads
// anyway.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

namespace redisctl::rules {

// The value is text for people: when and where the file was saved.
inline constexpr const char* saved_writes_annotation = "redisctl.io/saved-writes";

// WRITES_SAVED.
void find_saved_writes(Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
