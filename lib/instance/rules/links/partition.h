// Many links that fail without a visible cause are usually one fault of the network. Pure.
#pragma once

#include "rules/links/links.h"

#include <vector>

namespace redisctl::rules {

// If those links all lie between two groups of machines, and fail in both directions, gives them that as their cause.
void explain_partition(std::vector<FaultyLink>& faulty);

}  // namespace redisctl::rules
