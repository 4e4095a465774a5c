// What is compared before servers are upgraded and afterwards: asked of the nodes, and read from the file of before.
#pragma once

#include "base/result.h"
#include "session/context.h"
#include "upgrade/gates.h"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace redisctl {

// For all instances, with one more round trip to the nodes that have responded.
std::vector<UpgradeState> upgrade_states(Context& context, std::span<const InstanceState> states);

// The states of a file that `upgrade check --json` printed, by "namespace/instance". Errors: usage.
Result<std::map<std::string, UpgradeState>> read_upgrade_states(const std::string& path);

}  // namespace redisctl
