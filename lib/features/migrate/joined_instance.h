// The two instances of a migration are observed as one, so that the code that switches a master can move it between
// them.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "session/context.h"
#include "session/views.h"

#include <vector>

namespace redisctl::migrate {

// On a Service of the old instance while it selects the new one. The value is its own selector, "key=value,key=value".
inline constexpr const char* migrated_annotation = "redisctl.io/migrated-from";

// Beside it, if the switch has changed a targetPort: the Service's port and its own targetPort, "6379=redis".
inline constexpr const char* migrated_port_annotation = "redisctl.io/migrated-target-port";

// Appends the nodes of the new instance and their answers to the old one. Errors: not_found, if there are several.
Result<void> join_instances(const Context& context, std::vector<fleet::Instance>& instances, std::vector<Views>& views);

}  // namespace redisctl::migrate
