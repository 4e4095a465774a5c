// Identifies the instance that a backup belongs to. A name is not enough: many Sentinel groups call their master
// "mymaster", and many clusters have a default/redis.
#pragma once

#include "backup_store/manifest.h"
#include "fleet/node.h"
#include "session/context.h"

namespace redisctl::backup {

// A manifest that describes only the instance: its names, its identity, and the current time.
Manifest manifest_for(const Context& context, const InstanceState& state);

// Narrows changes::same_system(), because servers can change their instance during the life of a backup.
// same: certain enough to delete. Under different names, that needs the same replication history or process.
// unknown: probably the same. One was written before identities were recorded, or only their addresses agree.
enum class Origin { same, unknown, other };
Origin compare_origin(const Manifest& a, const Manifest& b);

// Whether a backup of another origin was probably made before the instance's objects were deleted and created again.
// Good enough to omit a warning, not to delete anything.
bool is_of_earlier_installation(const Manifest& backup, const Context& context, const InstanceState& state);

}  // namespace redisctl::backup
