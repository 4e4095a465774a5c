// A change goes to one instance, unless the user asked for several.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "session/globals.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl {

// Whether -A, -l or the names of nodes were typed. A system of config.yaml stands for one instance, whatever its flags.
bool asks_for_several_instances(const Globals& globals);

// refused (SEVERAL_INSTANCES), with the choices.
Error several_instances_error(const std::string& message, const std::vector<InstanceState>& instances);

// Asks at a terminal whether `what` may run on all these instances, if there are several. A script is not asked.
// Errors: refused (NOT_CONFIRMED), interrupted.
Result<void> confirm_several_instances(const std::string& what, const std::set<std::string>& instances);

}  // namespace redisctl
