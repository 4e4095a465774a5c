// The master is dead and its Sentinels are at it, or will be soon: nothing is begun beside them. Or it lives, and they
// have not settled yet.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "failover/election.h"
#include "observe/observe.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct Waited {
    std::string master;  // whom they made it; empty: they did nothing in all that time
    Millis took{0};
};

// Looks again and again, for awaited.at_most, longer when a failover of theirs begins meanwhile; ends early when they
// have given up. Tells what is waited for, and for how long. one.facts is as of its last look, as far as that goes:
// roles, and the Sentinels' words. Errors: interrupted.
Result<Waited> await_sentinels(Context& context, InstanceState& state, const failover::Awaited& awaited);

// Right after a switch, and on a busy machine, a Sentinel has lost a node for a moment, or ends a failover.
class Settling {
  public:
    // They reconnect after a second, and ask each replica every ten (redis src/sentinel.c SENTINEL_PING_PERIOD,
    // SENTINEL_INFO_PERIOD).
    static constexpr Millis limit{10'000};

    // True if checks refuse, and all of them may pass once the Sentinels have converged.
    static bool is_only_obstacle(const std::vector<changes::Check>& checks, bool were_reset = false);
    static std::string note();

    // All that refuses is of this kind: pauses, and tells that a new look is worth it. False when they had their time.
    // Errors: interrupted.
    // `were_reset`: they may not have found each other again either.
    Result<bool> look_again(Context& context, const std::vector<changes::Check>& checks, bool were_reset = false);

  private:
    std::optional<Deadline> until_;
};

}  // namespace redisctl
