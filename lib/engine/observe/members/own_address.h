// A proxy, a virtual IP or the DNS name of a primary leads to whichever node is the master. A change that moves the
// master must reach each node at an address that stays with it.
#pragma once

#include "fleet/node.h"
#include "session/context.h"
#include "session/views.h"

namespace redisctl::observe {

// Gives the first node, which the user has named, one of its aliases as its address, if that is proven to be its own
// and responds. The typed address becomes an alias.
void use_own_address(Context& context, fleet::Instance& instance, const Views& views);

// Nothing shows which of a server's two addresses is a virtual IP, until that has moved (fleet::Fleet::pin).
void pin_named_masters(Context& context, const fleet::Instance& instance, const Views& views);

}  // namespace redisctl::observe
