// What has to hold before the target follows the source, and before the master moves. Pure.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "failover/switch_options.h"
#include "health/facts.h"
#include "migrate/lacking.h"
#include "migrate/logins.h"
#include "migrate/sides.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct StartFacts {
    const failover::Facts& facts;  // facts.master is the source
    const Sides& sides;
    const Result<Lacking>& lacking;
    Lending lending = Lending::none;  // to the target
    bool replace_all = false;
    // The copy needs a Translation: nullopt where it has one, else why there is none. nullptr: it needs none.
    const std::optional<Error>* untranslated = nullptr;
    bool relayed = false;
    bool source_tls = false, target_tls = false;
    std::vector<std::string> refused_rules = {};  // of the users to copy
};
// Does the target load what the source writes only by a Translation?
bool needs_translation(const failover::Facts& facts, const Sides& sides);
std::vector<changes::Check> start_checks(const StartFacts& start);
// Errors: usage.
Result<void> override_start_checks(std::vector<changes::Check>& checks, const std::vector<std::string>& overrides);

// A switch to `target`, which follows facts.master. `way_out`: what to type where its data have come to differ.
// Errors: usage, for --override.
Result<std::vector<changes::Check>> switch_checks(const failover::Facts& facts, const std::string& target,
                                                  const failover::SwitchOptions& options, Lending lending,
                                                  const std::string& way_out);

// Warns of commands in use that the old system could not replicate from the new one.
void check_way_back(const failover::Facts& facts, const Sides& sides, std::vector<changes::Check>& out);

// Commands that a replica got from its master and did not know: what they wrote is missing there. nullopt: its version
// does not count them.
std::optional<int64_t> refused_commands(const redis::InfoFields& stats);

}  // namespace redisctl::migrate
