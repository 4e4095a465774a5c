// The checks and the plan that change one setting on all Sentinels of an instance, or on none. Pure.
#pragma once

#include "base/result.h"
#include "sentinels/facts.h"

#include <string>
#include <vector>

namespace redisctl::sentinels {

struct SentinelSetting {
    std::string name, value;  // as SENTINEL SET takes them
};

// The settings that can be changed: quorum, down-after-milliseconds, failover-timeout, parallel-syncs.
const std::vector<std::string>& sentinel_setting_names();

// A time setting also accepts a duration: "5s" is 5000. Errors: usage.
Result<SentinelSetting> read_sentinel_setting(const std::string& name, const std::string& value);

// True if every Sentinel watches the master and has this value.
bool is_set_everywhere(const InstanceState& state, const SentinelSetting& setting);

std::vector<Check> set_checks(const InstanceState& state, const SentinelSetting& setting);

Plan plan_set(const InstanceState& state, const SentinelSetting& setting);

}  // namespace redisctl::sentinels
