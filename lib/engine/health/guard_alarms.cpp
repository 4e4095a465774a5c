#include "health/guard_alarms.h"

#include "model/guard_timing.h"
#include "observe/guard_presence.h"
#include "rules/guard_alarms.h"

#include <utility>

namespace redisctl::health {

void add_guard_alarms(Context& context, std::vector<InstanceState>& instances) {
    // An alarm leaves the Lease with the first renewal after the guard's next poll.
    const Deadline end = Deadline::after(2 * guard::timing::lease_renewal);
    constexpr Millis read_interval{250};
    for (InstanceState& state : instances) {
        while (rules::may_have_outdated_alarm(state) && !end.passed() &&
               context.loop().pause(Deadline::after(read_interval))) {
            Result<model::GuardLease> lease = observe::read_guard_lease(*context.client(), state);
            if (!lease) break;
            state.guard = std::move(*lease);
        }
        rules::report_guard_alarms(state);
    }
}

}  // namespace redisctl::health
