// What a release lacks whose hardening was begun (docs/harden.md). Pure.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

#include <string>

namespace redisctl::rules {

// HARDENING_INCOMPLETE. Requires Instance::scripts.
void find_about_hardening(Findings& out, const InstanceState& state);

// MASTER_SERVICE_MISSING.
void find_missing_master_service(Findings& out, const InstanceState& state);

// Rewrites the findings' `heal` hints while the master Service leads to a replica: to waiting if the start hook is at
// work, and otherwise to the one command that keeps the best data.
void advise_about_start_hook(InstanceState& state);

// For a hardened release whose master Service Helm has deleted.
std::string recreate_services_hint(const InstanceState& state);

}  // namespace redisctl::rules
