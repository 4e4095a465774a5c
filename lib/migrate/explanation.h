// What `status` and `doctor` say of a system that is, or was, part of a migration from this machine.
#pragma once

#include "session/context.h"
#include "session/look.h"

namespace redisctl::migrate {

// Adds a finding that explains the state, and removes the hints that would tear the migration apart.
void explain_migrations(Context& context, Look& seen);

}  // namespace redisctl::migrate
