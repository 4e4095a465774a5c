// What changes of Sentinels decide by, and what their plans have in common.
#pragma once

#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "health/facts.h"
#include "topology/council.h"
#include "topology/picture.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::sentinels {

using namespace failover;

struct CouncilFacts {
    topology::Picture picture;
    topology::Council council;

    const topology::NodePicture* master() const;  // nullptr: not clear who it is, or none of the nodes
    std::optional<size_t> index_of(const std::string& sentinel) const;
};

// A check that says no, or one that says yes.
Check sentinel_check(std::string name, std::string node, bool good, std::string value, std::string limit,
                     std::string hint = {});

// No TILT, no failover under way, the master is there and answers as one.
void check_calm(const CouncilFacts& facts, std::vector<Check>& out);

// Of all that answer and watch the instance's master by this name.
std::vector<Condition> all_calm(const CouncilFacts& facts);

// All that this Sentinel should know of what lives: the master's replicas, and the Sentinels that watch the master.
SentinelKnows what_lives(const CouncilFacts& facts, size_t sentinel, const std::string& master_name);

using SentinelValues = std::map<std::string, std::string>;

// Of the wanted settings those that a Sentinel has otherwise for this master; `before`: as it has them.
SentinelValues to_change(const redis::SentinelMaster& master, const SentinelValues& wanted, SentinelValues& before);

// The step that gives a Sentinel which watches the master other settings, and on the way back those that it had.
// `to`: more of the sentence "Set S: quorum 2.", such as " to the values of the majority".
Step& add_settings_step(Plan& plan, const topology::SentinelPicture& sentinel,
                        const std::map<std::string, std::string>& settings,
                        const std::map<std::string, std::string>& before, std::string_view to = {});

// The beginning of a plan: whose, and who is who.
Plan begin_sentinel_plan(const CouncilFacts& facts, std::string command);

}  // namespace redisctl::sentinels
