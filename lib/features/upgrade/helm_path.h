// With hardening and a guard, Helm alone rolls out a change safely, so the commands that do so by hand are a detour.
#pragma once

#include "base/result.h"
#include "model/guard_record.h"
#include "model/instance_state.h"

#include <optional>
#include <string>

namespace redisctl {

// A note that says so, for such an instance; nullopt for any other, or if its guard cannot be read.
std::optional<std::string> helm_suffices_note(const InstanceState& state, const Result<model::GuardLease>& lease);

}  // namespace redisctl
