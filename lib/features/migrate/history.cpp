#include "migrate/history.h"

#include "changes/executor/executor.h"
#include "changes/plan/same_system.h"
#include "session/identity.h"
#include "session/journal_directory.h"

#include <utility>

namespace redisctl::migrate {

using namespace changes;

std::vector<const Step*> History::steps(std::string_view id, std::string_view command) const {
    std::vector<const Step*> found;
    for (const Recorded& change : changes) {
        if (!command.empty() && change.plan.command != command) continue;
        for (const Step& step : change.plan.steps)
            if (step.id.starts_with(id) && change.intended.contains(step.id)) found.push_back(&step);
    }
    return found;
}

bool History::old_one_returned(const InstanceState& state, const Sides& sides) const {
    if (sides.stage != Stage::apart || changes.empty() || changes.front().plan.command != switch_command) return false;
    // Check the servers too: the local journal does not record a `migrate back` from another machine.
    return state.view_of(sides.source)->role == redis::Role::master &&
           state.view_of(sides.target)->replid2 == changes.front().plan.baseline.replid;
}

History history_of(Context& context, const InstanceState& state, const Sides& sides) {
    const SystemId system = identify(context, state);
    History history;
    for (Recorded& change : recorded_migrations(context.environment())) {
        const Plan& plan = change.plan;
        const bool of_these = plan.addresses.contains(sides.target) || is_among(plan.new_nodes, sides.target);
        if (!concerns(change, system) || !of_these) continue;
        if (change.ended && (plan.command == finish_command || plan.command == cancel_command)) break;
        history.changes.push_back(std::move(change));
    }
    return history;
}

}  // namespace redisctl::migrate
