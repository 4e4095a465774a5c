// What has to hold before the target follows the source, and before the master moves. Pure.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "migrate/lacking.h"
#include "migrate/logins.h"
#include "migrate/sides.h"
#include "model/instance_state.h"
#include "promotion/switch_options.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct StartFacts {
    const InstanceState& state;  // masters.current is the source
    const Sides& sides;
    const Result<Lacking>& lacking;
    MasterauthChange masterauth_change = MasterauthChange::none;  // the target's temporary masterauth
    bool replace_all = false;
    // nullptr: the RDB needs no Translation. Otherwise points to nullopt if one is available, or to the reason why not.
    const std::optional<Error>* untranslated = nullptr;
    bool relayed = false;
    bool source_tls = false, target_tls = false;
    std::vector<std::string> refused_rules = {};  // of the users to copy
    bool copies_settings = false;
};
// Whether the target can load the source's RDB only through a Translation.
bool needs_translation(const InstanceState& state, const Sides& sides);
std::vector<changes::Check> start_checks(const StartFacts& start);
// Errors: usage.
Result<void> override_start_checks(std::vector<changes::Check>& checks, const std::vector<std::string>& overrides);

// A switch to `target`, which follows masters.current. `way_out`: the command to suggest if its data has diverged.
// `target_flags` select the target's instance in hints. Errors: usage, for --override.
Result<std::vector<changes::Check>> switch_checks(const InstanceState& state, const std::string& target,
                                                  const failover::SwitchOptions& options,
                                                  MasterauthChange masterauth_change, const std::string& way_out,
                                                  const Hint::Words& target_flags = {});

// Warns of commands in use that the old system could not replicate from the new one.
void check_way_back(const InstanceState& state, const Sides& sides, std::vector<changes::Check>& out);

// The number of replicated commands that a replica rejected as unknown, and whose writes it therefore lacks. nullopt:
// its version has no such counter.
std::optional<int64_t> refused_commands(const redis::InfoFields& stats);

}  // namespace redisctl::migrate
