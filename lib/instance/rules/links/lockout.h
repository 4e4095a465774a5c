// Why a node or Sentinel refuses redisctl itself. It cannot be inspected, so the evidence is its error and what the
// others show. Pure.
#pragma once

#include "rules/links/links.h"

#include <vector>

namespace redisctl::rules {

// Whether a setting of the process can cause this error.
bool may_be_lockout(const Error& error);

// One for each process whose error has a known repair. `why` adds to the error, and may be empty.
std::vector<LinkFault> lockouts(const InstanceState& state);

}  // namespace redisctl::rules
