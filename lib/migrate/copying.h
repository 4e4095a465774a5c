// The first copy of all data, which may take hours: nobody needs to wait for it, and no lock is held meanwhile.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "migrate/sides.h"
#include "session/context.h"

namespace redisctl::migrate {

// Tells how far it is until the target has everything, or somebody presses Ctrl-C: the copy goes on then. Errors:
// timeout; refused, when it begins anew again and again; conflict, when the target is a master again; those of a node
// that does not answer any more.
// `followers`: so many nodes may copy from the source.
enum class Copy { complete, left_alone };
Result<Copy> await_copy(Context& context, const fleet::Node& source, const fleet::Node& target, const Sides& sides,
                        int64_t followers, Deadline deadline);

}  // namespace redisctl::migrate
