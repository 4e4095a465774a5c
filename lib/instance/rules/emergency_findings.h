// The findings that call for an emergency failover, and its hint. Pure.
#pragma once

#include "base/hint.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "rules/findings.h"

#include <functional>
#include <string>
#include <vector>

namespace redisctl::rules {

// The arguments of a `failover` that replaces this master, and does nothing once the instance has a working one.
Hint::Words replace_master_arguments(const std::string& failed_master);

// The command for a single node, which is a recommendation. For several, one line each, and none is recommended.
std::string choice_hint(const InstanceState& state, const std::vector<std::string>& nodes,
                        const std::function<Hint(const std::string&)>& command_for);

// NO_MASTER for the result of find_silent_master().
void add_silent_master_finding(Findings& out, const InstanceState& state, const std::string& master);

// MASTER_EMPTIED or MASTER_OUTDATED, if a replica has better data than the only master.
void add_master_data_finding(Findings& out, const InstanceState& state);

}  // namespace redisctl::rules
