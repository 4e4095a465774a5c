// Plain hosts: what servers and Sentinels report may be another system's.
#pragma once

#include "fleet/node.h"
#include "session/context.h"
#include "session/views.h"

#include <cstddef>

namespace redisctl::observe {

// Moves foreign nodes to instance.strangers, so that no change or hint targets them. The first `named` nodes were given
// by the user. Sends no requests if all replies show one history and one master.
void set_strangers_apart(Context& context, fleet::Instance& instance, Views& views, size_t named);

}  // namespace redisctl::observe
