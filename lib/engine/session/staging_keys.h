// A restore builds a large key under a temporary name in the same database, and then renames it.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "session/context.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace redisctl {

inline constexpr std::string_view staging_key_prefix = "redisctl:restore:partial:";

// A broken connection may still deliver commands, so the next one uses another name. There are only a few names, so
// that they can be removed without a scan.
std::string staging_key(uint64_t connection);

// In all databases. A user who may not remove them could not have written them. Errors: those of the connection.
Result<void> remove_staging_keys(Context& context, const fleet::Node& master);

}  // namespace redisctl
