// Which keys of a backup are restored.
#pragma once

#include "redis/rdb_visitor.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct KeySelection {
    std::vector<std::string> patterns = {};  // a key must match one; empty: any name
    std::optional<int64_t> database = {};
    std::string prefix = {};  // for the names of copies; the mode decides which keys get it

    bool is_partial() const { return !patterns.empty() || database; }
    // Never the keys that redisctl itself had on the server during the backup, such as its lock.
    bool has(const redis::RdbKey& key) const;
    std::vector<std::string> flags() const;
    // Equal for equal selections, and valid text for any pattern. Empty if everything is selected.
    std::string id() const;
};

}  // namespace redisctl
