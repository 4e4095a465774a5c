// Is the master dead, and may another node take its place? Several witnesses are heard, because we may be the one that
// is cut off. Pure.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "model/instance_state.h"
#include "promotion/switch_options.h"

#include <string>
#include <vector>

namespace redisctl::failover {

enum class SaysDead { yes, no, unknown };

struct Evidence {
    std::string witness;  // "redisctl", a node, "pod/redis-0", "k8s-node/n1", a Sentinel
    SaysDead says_dead = SaysDead::unknown;
    std::string sentence;
};

// What each witness says of masters.current: ourselves first, then replicas, Sentinels, Kubernetes.
std::vector<Evidence> hear_evidence(const InstanceState& state);

// Refuses when any witness says that it lives, when nobody but us says that it does not, when it answers us and could
// be switched in peace, and what else stands in the way of promoting `target`. wish.overrides as in pre_checks.
Result<std::vector<Check>> emergency_checks(const InstanceState& state, const SwitchOptions& options,
                                            const std::string& target);

// The part of those that every promotion without a hand-over must pass: no witness knows masters.current to be alive,
// and this machine is not on the minority side of a partition.
std::vector<Check> master_is_gone_checks(const InstanceState& state);

// A replica whose link to the silent master is up, and has not yet missed a replication ping.
struct OpenLink {
    std::string replica;
    Millis silent_for{}, limit{};
};
std::optional<OpenLink> open_link(const InstanceState& state);

}  // namespace redisctl::failover
