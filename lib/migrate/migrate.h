// A migration: look at both systems, check, plan, and carry it out.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/runner/change.h"
#include "changes/runner/observer.h"
#include "failover/switch_options.h"
#include "session/context.h"

namespace redisctl::migrate {

struct Options {
    fleet::OtherSystem target;
    failover::SwitchOptions of_switch;               // its overrides are those of the other steps too
    Millis copied_in{24 * 3'600'000};                // so long the copy is waited for
    bool replace_all = false;                        // the new system's keys may go
    bool copy_users = false, copy_settings = false;  // inherited.h
    bool relayed = false;                            // the servers do not reach each other: through redisctl (doors.h)
};

enum class Verb { start, move, back, finish, cancel };

// What refuses it is in the result. Errors: usage; those of a look; output's own.
Result<changes::Ended> migrate(Context& context, const Options& options, Verb verb, changes::ChangeObserver& observer);

}  // namespace redisctl::migrate
