// Do the masters take writes? Nothing is written to find out.
#pragma once

#include "fleet/node.h"
#include "session/context.h"
#include "session/views.h"

#include <vector>

namespace redisctl::observe {

// Sets refuses_writes in the masters' views; views.h already detects full memory. Queries only masters that might
// refuse, or all with `everyone`, because a master without writers can be paused too.
void ask_for_refused_writes(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views,
                            bool everyone);

}  // namespace redisctl::observe
