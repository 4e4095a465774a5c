// Runs a migration command: observes both instances, checks, plans and executes.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "promotion/switch_options.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <optional>

namespace redisctl::migrate {

struct Options {
    fleet::OtherSystem target;
    failover::SwitchOptions of_switch;               // its overrides also apply to the other commands
    std::optional<Millis> copied_in;                 // timeout for the full resync
    bool replace_all = false;                        // the new instance's keys may be deleted
    bool copy_users = false, copy_settings = false;  // inherited.h
    bool relayed = false;  // replicate through redisctl, if there is no direct route (relay_ports.h)
};

enum class Verb { start, move, back, finish, cancel };

// A refusal is in the result. Errors: usage; those of the observation and the output.
Result<changes::Ended> migrate(Context& context, const Options& options, Verb verb, changes::ChangeObserver& observer);

}  // namespace redisctl::migrate
