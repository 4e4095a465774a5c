// One setting for all Sentinels of an instance, or for none: what has to hold for it, and the plan. Pure.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "sentinels/facts.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::sentinels {

struct SentinelSetting {
    std::string name, value;  // as SENTINEL SET takes them
};

// Those that can be set: quorum, down-after-milliseconds, failover-timeout, parallel-syncs.
const std::vector<std::string>& sentinel_setting_names();

// The value may be a duration where the setting is a time: "5s" is 5000. Errors: usage.
Result<SentinelSetting> read_sentinel_setting(const std::string& name, const std::string& value);

// All that watch the master have it.
bool is_set_everywhere(const CouncilFacts& facts, const SentinelSetting& setting);

std::vector<Check> set_checks(const CouncilFacts& facts, const SentinelSetting& setting);

Plan plan_set(const CouncilFacts& facts, const SentinelSetting& setting);

}  // namespace redisctl::sentinels
