// The cause of a crash loop, from the log of the container's last process.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "redis/fatal_log.h"
#include "session/context.h"

namespace redisctl::observe {

// The node's container has exited before, and its pod is not Ready.
bool is_crashing(const InstanceState& state, const fleet::Node& node);

// Requires is_crashing(). Errors: those of the API.
Result<redis::FatalLine> read_fatal_line(Context& context, const InstanceState& state, const fleet::Node& node);

// Adds the fatal line to the finding about each crashing node, and hints at `rebuild` for a damaged file.
void explain_crash_loops(Context& context, InstanceState& state);

}  // namespace redisctl::observe
