// The checks and the plan that remove stale entries from Sentinels, one Sentinel at a time. Pure. SENTINEL RESET drops
// everything but the master's address. The Sentinel finds live nodes again through the master's INFO and the other
// Sentinels' hellos; any other entry is lost.
#pragma once

#include "base/result.h"
#include "sentinels/facts.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl::sentinels {

struct ResetOptions {
    std::vector<std::string> sentinels;  // only these; empty: all that have stale entries
    std::vector<std::string> overrides;
    Millis timeout{60'000};  // until a reset Sentinel has found all nodes again
};

// The selected Sentinels that list nodes that are gone or belong to another instance.
std::vector<size_t> to_reset(const InstanceState& state, const ResetOptions& options);

// The selected Sentinels that answered, but whose node lists could not be read.
std::vector<size_t> unreadable(const InstanceState& state, const ResetOptions& options);

// By name, a note for each silent replica that is kept because it may still come back.
std::map<std::string, std::string> silent_replicas(const InstanceState& state);

// Whether the Sentinels list a process that only they reach, and that has not answered them within `period`. They count
// a deleted pod as up for some seconds, so a plan made now could wait for it to be found again.
bool has_unconfirmed_entry(const InstanceState& state, Millis period);

// Errors: usage, for a check that cannot be overridden.
Result<std::vector<Check>> reset_checks(const InstanceState& state, const ResetOptions& options);

Plan plan_reset(const InstanceState& state, const ResetOptions& options);

}  // namespace redisctl::sentinels
