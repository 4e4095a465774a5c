// `migrate start` stops the new instance's Sentinels from monitoring, and `switch` and `finish` resume that. This check
// finds out beforehand whether they can.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <string_view>
#include <vector>

namespace redisctl::migrate {

inline constexpr std::string_view new_sentinels_check = "target-sentinels";

// `monitors`: what each of those Sentinels will be told. The check can be overridden. Errors: usage.
Result<std::vector<changes::Check>> check_new_sentinels(Context& context, const InstanceState& state,
                                                        const std::vector<changes::Monitor>& monitors);

}  // namespace redisctl::migrate
