// Identifies the instance that a backup belongs to. A name is not enough: many Sentinel groups call their master
// "mymaster", and many clusters have a default/redis.
#pragma once

#include "backup/manifest.h"
#include "fleet/node.h"
#include "session/context.h"

namespace redisctl::backup {

// A manifest that describes only the instance: its names, its identity, and the current time.
Manifest manifest_for(const Context& context, const fleet::Instance& instance);

// same: the names are equal, and both share a server process or an entry of their identities.
// unknown: the names are equal, but one was written before identities were recorded.
enum class Origin { same, unknown, other };
Origin compare_origin(const Manifest& a, const Manifest& b);

// Whether a backup of another origin was probably made before the instance's objects were deleted and created again.
// Good enough to omit a warning, not to delete anything.
bool is_of_earlier_installation(const Manifest& backup, const Context& context, const fleet::Instance& instance);

}  // namespace redisctl::backup
