// Reads the view of each node, in the form that model/join takes.
#pragma once

#include "fleet/node.h"
#include "model/join.h"
#include "session/context.h"

#include <vector>

namespace redisctl {

using Views = model::Answers;

// Queries the nodes and Sentinels that have no view yet (those after the last view) in parallel. views[i] belongs to
// instances[i].
void ask_views(Context& context, std::vector<fleet::Instance>& instances, std::vector<Views>& views);

bool has_timeout(const Views& views);

// Asks again those that have answered: while redisctl waited for a silent node, the Sentinels may have replaced it.
void refresh_views(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views);

// Fills in Views::proxies by sending INFO through each proxy that can be probed.
void ask_proxies(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views);

// The questions to one Sentinel, and its view from the replies. `expected`: the master name that it most likely has.
fleet::Call sentinel_call(const fleet::Node& sentinel, const std::string& expected);
Result<redis::SentinelView> sentinel_view(const fleet::Outcome& outcome, const std::string& expected);

// For reads only. Repeats a call that was cut off up to four times, because one switch closes all client connections
// several times: in the hand-over, after it, and through the Sentinels. Also repeats it with renewed credentials.
std::vector<fleet::Outcome> ask_with_retry(Context& context, const std::vector<fleet::Call>& calls);

}  // namespace redisctl
