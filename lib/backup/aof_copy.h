// Joins the files of an AOF into one appendonly.aof without annotations, which every server version can load.
#pragma once

#include "backup/aof_set.h"
#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>

namespace redisctl::backup {

// Of the part that was copied. Times are Unix seconds.
struct AofContents {
    int64_t commands = 0;
    std::optional<int64_t> last_time = {};
    std::optional<int64_t> stopped_at = {};  // the first timestamp that was left out; nullopt: the copy has everything
    bool is_truncated = false;               // it ends inside a command or a transaction
    bool has_field_expiry = false;           // a command depends on the expiry of a hash field, or changes it
};

// With `until`, the copy ends before the first later timestamp, as with redis-check-aof --truncate-to-timestamp, and
// outside of a transaction. Errors: refused (NOT_WHOLE, NO_TIMESTAMPS, BEFORE_BASE); io; interrupted.
Result<AofContents> copy_for_server(const AofSet& set, const std::string& folder, std::optional<int64_t> until = {});

// Reads it as copy_for_server() does, without writing anything.
Result<AofContents> scan_aof(const AofSet& set);

}  // namespace redisctl::backup
