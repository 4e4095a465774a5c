// Which node is the master when a mess is cleared: the one beside which nothing is lost, then the one that the most
// important witnesses name. Pure.
#pragma once

#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "heal/diagnosis.h"
#include "health/facts.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::heal {

struct HealInput;

struct ChosenMaster {
    std::string node;  // empty: none can be chosen, and `obstacle` says why; or there is nothing to choose
    std::string why;
    bool no_master = false;      // and there ought to be one
    std::vector<DivergentWrites> lost;  // what other nodes have that this one lacks
    std::optional<Check> obstacle;
};

ChosenMaster choose_master(const Facts& facts, const HealInput& hearsay, const std::vector<std::string>& masters);

}  // namespace redisctl::heal
