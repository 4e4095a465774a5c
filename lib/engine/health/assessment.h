// The one verdict on an instance. Every command that reports its health observes it here, and commands differ only in
// the depth that they declare.
#pragma once

#include "base/result.h"
#include "observe/observe.h"
#include "observe/roles.h"
#include "session/context.h"

#include <cstdint>
#include <functional>

namespace redisctl::health {

// Each depth includes the ones before it.
enum class Depth : uint8_t {
    guard,   // lost data, unsaved writes and unfinished changes, of one instance
    health,  // instances without pods, leftovers, upgrades, migrations, the operator, and standing risks
    causes,  // the settings and logs behind a finding, and the alarms of guards
    trends,  // further samples of suspicious counters
};

// Replaces the search for causes, for a caller that examines every instance more deeply.
using Examination = std::function<Result<void>(Observation&)>;

// Observes the instances, and sets their findings and their health. Errors: those of observe::observe().
Result<Observation> assess(Context& context, Depth depth, observe::Options options = {},
                           const Examination& examine = {});

}  // namespace redisctl::health
