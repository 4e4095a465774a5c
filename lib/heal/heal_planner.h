// A diagnosis → the plan that cures it. Pure. The losers of a split are fenced, what only they wrote is saved, then all
// of them follow the survivor at once: the point of no return. Everything before it is undone when something fails.
#pragma once

#include "changes/executor/divergent_writes.h"
#include "changes/plan/plan.h"
#include "heal/diagnosis.h"
#include "health/facts.h"

#include <string>
#include <vector>

namespace redisctl::heal {

struct HealOptions {
    std::string operation;
    std::string folder;                // where lost writes are saved: <folder>/<operation>-lost-<node>.resp, or an RDB
    std::vector<std::string> give_up;  // nodes whose own writes may be lost for good, where they cannot be saved
    ReadLimits limits;
    Millis patience{60'000};  // for the replicas to have everything
    bool probe = true;        // write a key at the end
};

// facts.master is the survivor, where the diagnosis has one; without one the plan has no steps.
Plan plan_heal(const Facts& facts, const Diagnosis& diagnosis, const HealOptions& options);

}  // namespace redisctl::heal
