// The findings that call for an emergency failover, and its hint. Pure.
#pragma once

#include "base/hint.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "rules/findings.h"

#include <string>

namespace redisctl::rules {

// The arguments of a `failover` that replaces this master, and does nothing once the instance has a working one.
Hint::Words replace_master_arguments(const std::string& failed_master);

// NO_MASTER for the result of find_silent_master().
void add_silent_master_finding(Findings& out, const InstanceState& state, const std::string& master);

// MASTER_EMPTIED, if it applies.
void add_emptied_master_finding(Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
