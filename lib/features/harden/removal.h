// `harden --remove`: deletes what the hardening and a guard leave behind (docs/remove.md).
#pragma once

#include "base/result.h"
#include "runner/change.h"
#include "session/context.h"

namespace redisctl::harden {

// A refusal is in the result. Errors: those of the observation and of the API.
Result<changes::Ended> remove_leftovers(Context& context, changes::Change& change);

}  // namespace redisctl::harden
