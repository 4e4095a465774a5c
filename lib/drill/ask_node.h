// One command to one node, and its answer.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "redis/codec.h"
#include "redis/value.h"
#include "session/context.h"

namespace redisctl::drill {

// Errors: those of the node, and what it answers instead.
Result<redis::Value> ask_node(Context& context, const fleet::Node& node, redis::Request request);

}  // namespace redisctl::drill
