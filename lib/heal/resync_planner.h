// One replica attached to the master again: what has to hold for it, and the plan. Pure. The master's data win whatever
// the replica has, so most of it is about when that would destroy something.
#pragma once

#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "health/facts.h"

#include <string>
#include <vector>

namespace redisctl::heal {

struct ResyncOptions {
    std::string node, operation;
    bool full = false;         // a full copy, also where the missing bytes would do
    Millis patience{600'000};  // until the link is up
    std::string folder = {};   // where what only it has is saved
};

// facts.master is the only master that answers, and survey_logins has been there; the node is one of the facts.
std::vector<Check> resync_checks(const Facts& facts, const ResyncOptions& options);

// Is it linked to the master already, and nothing else asked for?
bool attached(const Facts& facts, const ResyncOptions& options);

// Something can be gone for good: what only the replica has, or the only other copy while it is made anew.
bool gives_something_up(const Facts& facts, const ResyncOptions& options);

Plan plan_resync(const Facts& facts, const ResyncOptions& options);

}  // namespace redisctl::heal
