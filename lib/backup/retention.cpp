#include "backup/retention.h"

#include "backup/identity.h"
#include "base/sha256.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>

namespace redisctl::backup {

namespace {

bool is_damaged(const Catalog& catalog, const CatalogEntry& backup) {
    return std::ranges::any_of(backup.manifest.files(), [&](const Part& part) {
        Sha256 sha256;
        const Result<void> read = catalog.store->read(storage::join(catalog.directory, part.file), [&](auto bytes) {
            sha256.add(bytes);
            return Result<void>{};
        });
        return !read || sha256.hex() != part.sha256;
    });
}

bool is_usable(const Catalog& catalog, const CatalogEntry& backup) {
    const bool ended_early = backup.manifest.aof && backup.manifest.aof->ended == "broken";
    return backup.state == "ok" && !ended_early && !is_damaged(catalog, backup);
}

// Compares what is known before a backup is made, so that a dry run decides in the same way.
bool is_much_smaller(const Manifest& backup, const Manifest& than) {
    constexpr int64_t noise_bytes = 1 << 20;  // the server counts some of its own memory as data
    if (backup.keys && 2 * backup.total_keys() < than.total_keys()) return true;
    return backup.dataset_bytes && 2 * *backup.dataset_bytes + noise_bytes < than.dataset_bytes.value_or(0);
}

bool is_young(const Manifest& backup, const Manifest& newest, std::optional<Millis> age) {
    if (!age) return false;
    const std::optional<int64_t> then = parse_rfc3339(backup.time), now = parse_rfc3339(newest.time);
    return !then || !now || std::chrono::seconds(*now - *then) <= *age;
}

Finding shrunk_finding(const Manifest& newest, const CatalogEntry& full) {
    return {
        "BACKUP_SHRUNK",
        Severity::warning,
        newest.full_name(),
        "",
        fmt::format("backup {} was kept, because the newer backups have less than half as much data ({}, down from {})",
                    printable(full.path), counted(static_cast<int64_t>(newest.total_keys()), "key"),
                    full.manifest.total_keys()),
        "if the data was removed on purpose, delete the files of that backup"};
}

}  // namespace

Pruning plan_pruning(const Catalog& catalog, const Manifest& newest, const Retention& retention) {
    Pruning pruning;
    if (!retention.deletes()) return pruning;
    std::vector<const Manifest*> kept{&newest};
    std::vector<const CatalogEntry*> young;  // kept for their age, so they are read only if they must replace another
    int64_t namesakes = 0;
    for (auto old = catalog.backups.rbegin(); old != catalog.backups.rend(); ++old) {
        const Manifest& manifest = old->manifest;
        if (manifest.id == newest.id || manifest.safety || manifest.full_name() != newest.full_name() ||
            manifest.context != newest.context || manifest.contents() != newest.contents())
            continue;
        const auto is_too_small = [&](const Manifest* one) { return is_much_smaller(*one, manifest); };
        const auto replaces = [&](const CatalogEntry* one) {
            return !is_too_small(&one->manifest) && is_usable(catalog, *one);
        };
        if (compare_origin(manifest, newest) != Origin::same) {
            namesakes++;
        } else if (kept.size() < retention.count) {
            if (is_usable(catalog, *old)) kept.push_back(&manifest);
        } else if (is_young(manifest, newest, retention.age)) {
            young.push_back(&*old);
        } else if (std::ranges::all_of(kept, is_too_small) && std::ranges::none_of(young, replaces) &&
                   is_usable(catalog, *old)) {
            kept.push_back(&manifest);
            pruning.findings.push_back(shrunk_finding(newest, *old));
        } else {
            pruning.expired.insert(pruning.expired.begin(), *old);
        }
    }
    if (namesakes > 0)
        pruning.findings.push_back(
            {"BACKUP_OF_NAMESAKE", Severity::info, newest.full_name(), "",
             fmt::format("kept {} with the same instance name that may belong to a different instance",
                         counted(namesakes, "backup")),
             Hint("backup list")});
    return pruning;
}

}  // namespace redisctl::backup
