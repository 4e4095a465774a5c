// Which older backups a new one replaces. A dry run and a real run call the same function.
#pragma once

#include "backup_store/catalog.h"
#include "backup_store/manifest.h"
#include "base/finding.h"
#include "base/time.h"

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::backup {

// A backup stays if either rule keeps it.
struct Retention {
    size_t count = 0;                // the newest so many usable backups, including the new one
    std::optional<Millis> age = {};  // all that are at most this much older than the new one
    // The directory's files when the run began. A later backup belongs to a concurrent run. nullopt: not listed.
    std::optional<std::set<std::string>> files_before = {};

    bool deletes() const { return count > 0 || age; }
};

struct Pruning {
    std::vector<CatalogEntry> expired;  // the oldest first
    std::vector<Finding> findings;      // about backups that stay although they are old
    std::optional<Error> unread = {};   // the first backup that could not be read, and so replaced no other one
};

// A recording whose last commit is this recent may still be running, and is never deleted.
inline constexpr std::chrono::minutes recording_abandoned_after{60};

// Considers only older backups of the same instance with the same contents, and no safety backups. All runs order the
// backups in the same way, so the newest always stays. `newest` may be in the catalog or not.
// A backup expires only after those that replace it were read and hashed. Errors: those of a storage that fails as a
// whole; interrupted.
Result<Pruning> plan_pruning(const Catalog& catalog, const Manifest& newest, const Retention& retention);

// The partial files that killed backups of an instance with this name have left, and that were not written for a day.
std::vector<std::string> abandoned_files(const Catalog& catalog, const Manifest& newest);

}  // namespace redisctl::backup
