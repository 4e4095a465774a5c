// The earlier commands of a migration, from the local journals: which settings were changed temporarily, and on which
// nodes. The current stage is read from the servers (sides.h).
#pragma once

#include "base/environment.h"
#include "changes/plan/journal.h"
#include "migrate/sides.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <string_view>
#include <vector>

namespace redisctl::migrate {

inline constexpr const char *start_command = "migrate start", *switch_command = "migrate switch",
                            *back_command = "migrate back", *finish_command = "migrate finish",
                            *cancel_command = "migrate cancel";

struct History {
    std::vector<changes::Recorded> changes;  // newest first, since the last finish or cancel; none that was undone

    // The steps that were begun and whose id starts like this, newest first. `command`: of that one only.
    std::vector<const changes::Step*> steps(std::string_view id, std::string_view command = {}) const;
    // The new system took over, and the old one is a master again: a restart gave it its old role.
    bool old_one_returned(const InstanceState& state, const Sides& sides) const;
};

// The changes of all migrations that were not undone, newest first.
std::vector<changes::Recorded> recorded_migrations(const Environment& environment);

// The node at the top of each system, as this change named them. Empty for a finish or a cancellation.
Sides sides_in(const changes::Plan& plan);

History history_of(Context& context, const InstanceState& state, const Sides& sides);

}  // namespace redisctl::migrate
