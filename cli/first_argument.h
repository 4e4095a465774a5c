// Decides whether the first argument of a command names an instance, in commands whose arguments are something else.
#pragma once

#include "commands/command.h"

#include <string>
#include <vector>

namespace redisctl::cli {

// True if the other arguments still fill the command's positionals, and the first has no other obvious meaning. Only
// the cluster knows whether there is such an instance.
bool may_be_instance_argument(const std::vector<std::string>& arguments, const Spec& spec);

// Whether the first argument is NAMESPACE/NAME, and the others fill all of the command's own places.
bool has_leading_qualified_name(const std::vector<std::string>& arguments, const Spec& spec);

}  // namespace redisctl::cli
