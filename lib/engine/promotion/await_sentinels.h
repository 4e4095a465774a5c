// Waits for the Sentinels, so that no change races with them: they are replacing a dead master or are about to, or the
// master is running and they have not converged yet.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "observe/observe.h"
#include "promotion/election.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct Waited {
    std::string master;  // the node that they promoted; empty if there is none
    Millis took{0};
};

// Polls for awaited.at_most, longer if a Sentinel failover starts meanwhile, and ends early if they give up. Reports
// what it waits for, and how long. Updates the roles and Sentinel views in `state`. Errors: interrupted.
Result<Waited> await_sentinels(Context& context, InstanceState& state, const failover::Awaited& awaited);

// Right after a switch, or on a busy machine, a Sentinel may briefly lose a node or still be finishing a failover.
class Settling {
  public:
    // They reconnect after a second, and ask each replica every ten (redis src/sentinel.c SENTINEL_PING_PERIOD,
    // SENTINEL_INFO_PERIOD).
    static constexpr Millis limit{10'000};

    // True if checks refuse, and all of them may pass once the Sentinels have converged.
    static bool is_only_obstacle(const std::vector<changes::Check>& checks, bool were_reset = false);
    static std::string note();

    // If all refusals are of this kind, pauses and returns true: observe again. False once the time limit is reached.
    // Errors: interrupted.
    // `were_reset`: they may not have found each other again either.
    Result<bool> look_again(Context& context, const std::vector<changes::Check>& checks, bool were_reset = false);

  private:
    std::optional<Deadline> until_;
};

}  // namespace redisctl
