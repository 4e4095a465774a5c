// Finds the saved writes that would remove data from another master: deletions, pops, trims and expiries. Pure.
#pragma once

#include "base/result.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace redisctl {

struct FilteredWrites {
    std::string text;                          // the commands that remain
    std::map<std::string, int64_t> deletions;  // by command
    // Writes to keys that were deleted or have expired afterwards. Without the deletion, they would last forever.
    int64_t obsolete = 0;
    // The file deletes and rebuilds them, or renames them, so only a part of that change remains.
    std::set<std::string> keys_to_check;
};

// `commands`: a replication stream that starts in database 0. Errors: protocol.
Result<FilteredWrites> filter_deletions(std::string_view commands, int64_t now_ms);

}  // namespace redisctl
