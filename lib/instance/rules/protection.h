// How an instance is protected: whether a failover would last, and what would replace a dead master. Pure.
#pragma once

#include "base/time.h"
#include "model/instance_state.h"
#include "rules/findings.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl::rules {

enum class AutomaticFailover : uint8_t { unknown, none, guard, sentinel, an_operator };
std::string_view name_of(AutomaticFailover by);

struct Protection {
    bool has_replicas = true;
    std::optional<bool> is_permanent;  // a failover survives restarts and deployments; nullopt if that is unknown
    AutomaticFailover by = AutomaticFailover::unknown;
    std::optional<Millis> after;  // how long the master must be down
    std::string remark;           // a clause: why nothing would replace it, or a limit of what would
};

// Requires the findings, and in Kubernetes InstanceState::guard.
Protection protection_of(const InstanceState& state);

// "failovers are permanent; a guard replaces a dead master after 10s"
std::string protection_sentence(const Protection& protection);
// "permanent, guard 10s"
std::string protection_summary(const Protection& protection);

// FAILOVER_NOT_PERMANENT.
void find_temporary_failovers(Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
