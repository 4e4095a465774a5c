// Plain hosts: Sentinels that nobody named, and that watch the system. Each says every two seconds, on every node that
// it watches, where it is.
#pragma once

#include "base/result.h"
#include "redis/sentinel_event.h"
#include "session/context.h"

#include <functional>
#include <vector>

namespace redisctl::observe {

// What Sentinels say on each of these nodes, until each has had the time to say it once. `take` is given the node's
// place in the list, and answers whether more is wanted of it. Errors: interrupted.
Result<void> hear_hellos(Context& context, const std::vector<const fleet::Node*>& nodes,
                         const std::function<bool(size_t, const redis::SentinelHello&)>& take);

// True when some were heard on these nodes: the context names them from here on, and has to look again. Errors:
// interrupted.
// `known` are passed over: the pods of a system to which these hosts move.
Result<bool> hear_sentinels(Context& context, const std::vector<const fleet::Node*>& nodes,
                            const std::vector<fleet::Node>& known = {});

}  // namespace redisctl::observe
