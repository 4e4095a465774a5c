// Which older backups a new one replaces. A dry run and a real run call the same function.
#pragma once

#include "backup/catalog.h"
#include "backup/manifest.h"
#include "base/finding.h"
#include "base/time.h"

#include <optional>
#include <vector>

namespace redisctl::backup {

// A backup stays if either rule keeps it.
struct Retention {
    size_t count = 0;                // the newest so many usable backups, including the new one
    std::optional<Millis> age = {};  // all that are at most this much older than the new one

    bool deletes() const { return count > 0 || age; }
};

struct Pruning {
    std::vector<CatalogEntry> expired;  // the oldest first
    std::vector<Finding> findings;      // about backups that stay although they are old
};

// Considers only backups of the same instance with the same contents, and no safety backups. `newest` always stays,
// whatever the clocks say, and may be in the catalog or not. Hashes each backup that it counts.
Pruning plan_pruning(const Catalog& catalog, const Manifest& newest, const Retention& retention);

}  // namespace redisctl::backup
