// The checks and the plan that align all Sentinels with the majority of those that watch the real master. Pure.
// Differing settings are set; a Sentinel that watches another address, or nothing, is pointed at the master.
#pragma once

#include "base/result.h"
#include "sentinels/facts.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::sentinels {

struct SyncOptions {
    std::vector<std::string> overrides;
    Millis timeout{60'000};  // until a redirected Sentinel has found all nodes
    // The commands that Sentinel needs and COMMAND INFO on the master does not know; nullopt: the query failed.
    std::optional<std::vector<std::string>> renamed = {};
};

// The majority view of the Sentinels that watch the real master. If none does, because all restarted with an old
// configuration, it is the view of those that watch another node of the instance.
struct Agreement {
    std::string name, host;  // of the master, as Sentinel knows it
    int64_t port = 0;
    SentinelValues settings;  // as SENTINEL SET takes them
    std::vector<std::string> scripts;
    std::vector<std::string> undecided;  // settings without a majority
    size_t agreeing = 0;                 // Sentinels that watch the real master
};
// `like`: the Sentinel whose settings decide where there is no majority; may be empty.
Agreement agreement_of(const InstanceState& state, const std::string& like = {});

// True if Sentinels answer, and none of them monitors any master. They then have no name or settings to agree on.
bool monitor_nothing(const InstanceState& state);
// For such Sentinels: the real master under this name, with a majority as the quorum. Requires masters.expected.
Agreement first_agreement(const InstanceState& state, const std::string& name);

// True if no Sentinel needs a change.
bool in_sync(const InstanceState& state, const Agreement& agreement);

// Errors: usage, for a check that cannot be overridden.
Result<std::vector<Check>> sync_checks(const InstanceState& state, const Agreement& agreement,
                                       const SyncOptions& options);

Plan plan_sync(const InstanceState& state, const Agreement& agreement, const SyncOptions& options);

}  // namespace redisctl::sentinels
