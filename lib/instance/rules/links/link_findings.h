// Turns the faults of links into findings. Pure.
#pragma once

#include "base/finding.h"
#include "rules/links/links.h"

#include <vector>

namespace redisctl::rules {

// Adds its cause to each finding about a link in trouble or a lockout, and replaces its hint by the repair of that
// cause.
void explain_link_findings(const InstanceState& state, const std::vector<FaultyLink>& faulty,
                           std::vector<Finding>& findings);

// Whether `links` has a working link, or a resync, for a replica that an earlier reading found disconnected.
bool has_reconnected(const std::vector<Link>& links, const Finding& finding);

// One finding for each wrong setting that `explained` does not name yet, also where the link still works.
std::vector<Finding> find_link_faults(const InstanceState& state, const std::vector<FaultyLink>& faulty,
                                      const std::vector<Finding>& explained);

}  // namespace redisctl::rules
