// The steps of a failover or a heal, grouped into the few results that a user cares about. Pure.
#pragma once

#include "runner/documents.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl {

struct Milestone {
    std::string reached;          // "Promoted redis-1"
    std::set<std::string> steps;  // it is reached when all of these have succeeded
};

// In the order in which they are reached. Steps that only prepare or verify belong to none.
// Empty for other changes, which show every step.
std::vector<Milestone> milestones_of(const changes::ShownPlan& shown);

}  // namespace redisctl
