// Turns the faults of links into findings. Pure.
#pragma once

#include "base/finding.h"
#include "health/links.h"

#include <vector>

namespace redisctl::health {

// Adds its cause to each finding about a link in trouble or a lockout, and replaces its hint by the repair of that
// cause.
void explain_link_findings(const failover::Facts& facts, const std::vector<FaultyLink>& faulty,
                           std::vector<Finding>& findings);

// One finding for each wrong setting that `explained` does not name yet, also where the link still works.
std::vector<Finding> find_link_faults(const failover::Facts& facts, const std::vector<FaultyLink>& faulty,
                                      const std::vector<Finding>& explained);

}  // namespace redisctl::health
