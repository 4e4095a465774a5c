// Plain hosts: discovers Sentinels that the user did not name. Each publishes its address every two seconds on every
// node that it monitors.
#pragma once

#include "base/result.h"
#include "redis/sentinel_event.h"
#include "session/context.h"

#include <functional>
#include <vector>

namespace redisctl::observe {

// Listens on these nodes long enough for one hello from each Sentinel. `take` gets the node's index, and returns
// whether to keep listening to it. Errors: interrupted.
Result<void> hear_hellos(Context& context, const std::vector<const fleet::Node*>& nodes,
                         const std::function<bool(size_t, const redis::SentinelHello&)>& take);

// True if Sentinels were found on these nodes: the context now has them, and the caller must observe again. Errors:
// interrupted.
// `known` are passed over: the pods of a system to which these hosts move.
Result<bool> hear_sentinels(Context& context, const std::vector<const fleet::Node*>& nodes,
                            const std::vector<fleet::Node>& known = {});

// The error for a --master-name that is not the one under which the Sentinels monitor this node.
Error wrong_master_name(const fleet::Node& node, const std::string& given, const std::string& actual);

}  // namespace redisctl::observe
