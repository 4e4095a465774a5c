// What a release lacks whose hardening was begun (docs/harden.md). Pure.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::rules {

// HARDENING_INCOMPLETE. Requires Instance::scripts.
void find_about_hardening(Findings& out, const InstanceState& state);

// MASTER_SERVICE_MISSING.
void find_missing_master_service(Findings& out, const InstanceState& state);

// Rewrites the findings' `heal` hints while the master Service leads to a replica: to waiting if the start hook is at
// work, and otherwise to the one command that keeps the best data.
void advise_about_start_hook(InstanceState& state);

// Adds to NO_MASTER that the master Service selects a pod beyond the size of its StatefulSet, if it does.
void explain_removed_master_pod(InstanceState& state, const std::vector<kube::StatefulSet>& sets);

// Quotes why that hook has not promoted its pod, and withdraws the advice to wait if it cannot. `log`: the container's.
void explain_by_start_hook(InstanceState& state, const std::vector<std::string>& log);

// The critical part of HARDENING_INCOMPLETE, unless `doctor` has added it. Requires Instance::scripts.
void add_hooks_without_flags(InstanceState& state);
// `failed`: NAMESPACE/NAME of the Helm releases whose newest revision has failed.
void add_failed_helm_release(InstanceState& state, const std::set<std::string>& failed);

// The Helm command that deploys harden.yaml.
Hint hardening_upgrade(const InstanceState& state);

// The command that adds the second replica, which the self-fence needs; nullopt if there is one.
std::optional<Hint> scale_for_self_fence(const InstanceState& state);

}  // namespace redisctl::rules
