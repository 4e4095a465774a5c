#include "health/guard_alarms.h"

#include "model/guard_timing.h"
#include "observe/leases.h"
#include "rules/guard_alarms.h"

#include <utility>

namespace redisctl::health {

void add_guard_alarms(Context& context, std::vector<InstanceState>& instances) {
    // An alarm leaves the Lease with the first renewal after the guard's next poll. A renewal also shows that a Lease
    // only looked expired, because a clock is wrong.
    const Deadline end = Deadline::after(2 * guard::timing::lease_renewal);
    constexpr Millis read_interval{500};
    while (!end.passed()) {
        std::vector<const fleet::InstanceResources*> doubtful;
        for (const InstanceState& state : instances)
            if (rules::needs_next_renewal(state)) doubtful.push_back(&state);
        if (doubtful.empty() || !context.loop().pause(Deadline::after(read_interval))) break;
        auto leases = observe::PendingLeases(context, doubtful, true).await().guards;
        for (InstanceState& state : instances)
            if (const auto lease = leases.find(state.full_name()); lease != leases.end() && lease->second)
                state.guard = std::move(lease->second);
    }
    for (InstanceState& state : instances) rules::report_guard_alarms(state);
}

}  // namespace redisctl::health
