// The earlier commands of a migration, from the local journals: which settings were changed temporarily, and on which
// nodes. The current stage is read from the servers (sides.h).
#pragma once

#include "base/environment.h"
#include "changes/plan/journal.h"
#include "migrate/sides.h"
#include "model/instance_state.h"
#include "session/context.h"
#include "session/migration_journals.h"

#include <string_view>
#include <vector>

namespace redisctl::migrate {

struct History {
    std::vector<changes::Recorded> changes;  // newest first, since the last finish or cancel; none that was undone

    // The steps that were begun and whose id starts like this, newest first. `command`: of that one only.
    std::vector<const changes::Step*> steps(std::string_view id, std::string_view command = {}) const;
    // The new system took over, and the old one is a master again: a restart gave it its old role.
    bool old_one_returned(const InstanceState& state, const Sides& sides) const;
};

History history_of(Context& context, const InstanceState& state, const Sides& sides);

}  // namespace redisctl::migrate
