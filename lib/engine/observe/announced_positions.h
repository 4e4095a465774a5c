// Reads what the start hooks announce about the AOFs that their servers have loaded (model/data_position.h).
#pragma once

#include "fleet/node.h"
#include "session/context.h"
#include "session/views.h"

#include <vector>

namespace redisctl::observe {

// Fills in Views::clients. It costs a round trip only while a hardened pod has restarted and has no link yet.
void ask_for_announced_positions(Context& context, const std::vector<fleet::Instance>& instances,
                                 std::vector<Views>& views);

}  // namespace redisctl::observe
