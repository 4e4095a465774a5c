// Joins the files of an AOF into one appendonly.aof without annotations, which every server version can load.
#pragma once

#include "backup_store/aof_set.h"
#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>

namespace redisctl::backup {

// Of the part that was copied. Times are Unix seconds.
struct AofContents {
    int64_t commands = 0;
    std::optional<int64_t> last_time = {};
    std::optional<int64_t> stopped_at = {};  // the first timestamp that was left out by `until`
    bool stopped_at_flush = false;
    bool is_truncated = false;      // it ends inside a command or a transaction
    bool has_field_expiry = false;  // a command depends on the expiry of a hash field, or changes it
};

// Where a copy ends; at most one is set.
struct AofEnd {
    // Before the first later timestamp, as with redis-check-aof --truncate-to-timestamp.
    std::optional<int64_t> until = {};
    std::optional<int64_t> before_flush = {};  // see Flush::number
};

// The copy never ends inside a transaction. Errors: refused (NOT_WHOLE, NO_TIMESTAMPS, BEFORE_BASE, NO_SUCH_FLUSH); io;
// interrupted.
Result<AofContents> copy_for_server(const AofSet& set, const std::string& folder, const AofEnd& end = {});

// Reads it as copy_for_server() does, without writing anything.
Result<AofContents> scan_aof(const AofSet& set);

}  // namespace redisctl::backup
