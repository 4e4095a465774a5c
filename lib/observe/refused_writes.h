// Do the masters take writes? Nothing is written to find out.
#pragma once

#include "fleet/node.h"
#include "session/context.h"
#include "session/views.h"

#include <vector>

namespace redisctl::observe {

// Fills in refuses_writes of the masters' views; that the memory is full, the look says itself (views.h). Only those
// are asked again that might refuse; `everyone`: all of them, as clients can be paused where nobody writes.
void ask_for_refused_writes(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views,
                            bool everyone);

}  // namespace redisctl::observe
