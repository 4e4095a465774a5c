// The findings of an instance that is, or was, part of a migration from this machine.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "observe/roles.h"
#include "session/context.h"

namespace redisctl::health {

// Adds a finding that explains the state, and removes the hints that would break the migration. After `finish` it
// replaces the findings that only describe the read-only old instance.
void explain_migrations(Context& context, Observation& seen);

// The same for one instance, given the plan of its last migration command. Pure.
void explain_migration(const changes::Plan& plan, InstanceState& state);

}  // namespace redisctl::health
