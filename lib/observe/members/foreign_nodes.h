// Plain hosts: what servers and Sentinels report may be another system's.
#pragma once

#include "fleet/node.h"
#include "session/context.h"
#include "session/views.h"

#include <cstddef>

namespace redisctl::observe {

// Takes those who belong to another system out of the instance's nodes, to instance.strangers: nobody changes them, and
// no hint names them. `named`: so many nodes, the first, were named by the user. Where all answers are of one history
// with one master nobody is asked anything more.
void set_strangers_apart(Context& context, fleet::Instance& instance, Views& views, size_t named);

}  // namespace redisctl::observe
