// Joins the files of an AOF into one appendonly.aof without annotations, which every server version can load.
#pragma once

#include "backup/aof_set.h"
#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>

namespace redisctl::backup {

// `until`, in Unix seconds: the copy ends before the first later timestamp, as with redis-check-aof
// --truncate-to-timestamp, and outside of a transaction. Returns that timestamp; nullopt if the copy has everything.
// Errors: refused (NOT_WHOLE, NO_TIMESTAMPS, BEFORE_BASE); io; interrupted.
Result<std::optional<int64_t>> copy_for_server(const AofSet& set, const std::string& folder,
                                               std::optional<int64_t> until = {});

}  // namespace redisctl::backup
