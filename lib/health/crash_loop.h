// The cause of a crash loop, from the log of the container's last process.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "redis/fatal_log.h"
#include "session/context.h"
#include "topology/picture.h"

namespace redisctl::health {

// The node's container has exited before, and its pod is not Ready.
bool is_crashing(const fleet::Instance& instance, const fleet::Node& node);

// Requires is_crashing(). Errors: those of the API.
Result<redis::FatalLine> read_fatal_line(Context& context, const fleet::Instance& instance, const fleet::Node& node);

// Adds the fatal line to the finding about each crashing node, and hints at `rebuild` for a damaged file.
void explain_crash_loops(Context& context, const fleet::Instance& instance, topology::Picture& picture);

}  // namespace redisctl::health
