// The one verdict on an instance. Every command that reports its health passes its observation through here, and
// commands differ only in the depth that they declare.
#pragma once

#include "base/result.h"
#include "observe/roles.h"
#include "session/context.h"

#include <cstdint>

namespace redisctl::health {

// Each depth includes the ones before it.
enum class Depth : uint8_t {
    data,    // lost and half-restored data; for the guard, which continues its own changes
    health,  // unsaved writes, unfinished changes, migrations, and the operator
    causes,  // the settings and logs behind a finding
    trends,  // further samples of suspicious counters; set Context::reads_stalls before the observation
};

// Adds the findings that do not follow from the roles alone, and sets the health. Errors: interrupted.
Result<void> assess(Context& context, Observation& seen, Depth depth);

// The same without the operator and the causes, for a caller that has examined both more deeply, or that must not wait
// for another request to the API server.
Result<void> complete(Context& context, Observation& seen, Depth depth);

}  // namespace redisctl::health
