// Chooses the master for a heal: the node that the user keeps, or the one with the best data. Pure.
#pragma once

#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "heal/diagnosis.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::heal {

struct ChosenMaster {
    std::string node;  // empty: `obstacle` prevents a choice, or no choice is needed
    std::string why;
    bool no_master = false;             // the instance should have a master, and has none
    std::vector<DivergentWrites> lost;  // the writes of other nodes that `node` lacks
    std::string handed_over_by;         // the master to which `node` has a working link, if any
    std::optional<Check> obstacle;
    std::vector<DivergentWrites> left_to_resync = {};  // see Diagnosis
    OpenChoice choice = {};
};

ChosenMaster choose_master(const InstanceState& state, const HealInput& input);

}  // namespace redisctl::heal
