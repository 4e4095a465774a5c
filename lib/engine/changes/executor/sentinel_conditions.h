// Evaluates a plan's Sentinel conditions against a Sentinel's current state.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "redis/sentinel_memory.h"
#include "redis/sentinel_view.h"

#include <optional>
#include <string>

namespace redisctl::changes {

// One Sentinel's state for one master name.
struct SentinelAnswer {
    redis::SentinelView view;
    std::optional<redis::SentinelMaster> master;  // nullopt: it does not monitor this name
    redis::SentinelMemory memory;
};

Ask sentinel_question(const std::string& node, const std::string& master);
Result<SentinelAnswer> read_sentinel(const Answer& answer, const std::string& master);

// The actual state, such as "s1 is in TILT mode"; empty if the condition holds.
std::string what_differs(const SentinelIdle& condition, const SentinelAnswer& state);
std::string what_differs(const SentinelKnows& condition, const SentinelAnswer& state);
std::string what_differs(const SentinelForgot& condition, const SentinelAnswer& state);
std::string what_differs(const SentinelWatches& condition, const SentinelAnswer& state);
std::string what_differs(const SentinelSettings& condition, const SentinelAnswer& state);

// Quorum, down-after-milliseconds, failover-timeout and parallel-syncs, by the names that SENTINEL SET takes.
std::map<std::string, std::string> settings_of(const redis::SentinelMaster& master);

}  // namespace redisctl::changes
