#include "backup_store/retention.h"

#include "backup_store/identity.h"
#include "base/reasons.h"
#include "base/sha256.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <tuple>

namespace redisctl::backup {

namespace {

Error not_counted_error(const std::string& path, const Error& why) {
    return {why.code, fmt::format("{} cannot be read, so retention did not count it", printable(path)), why.cause,
            Hint("backup verify", path), "BACKUP_UNREADABLE"};
}

// Without its manifest, a backup's instance and age are unknown, so it never expires.
void report_unusable_manifests(const Catalog& catalog, const Manifest& newest, Pruning& pruning) {
    for (const auto& [name, error] : catalog.unreadable) {
        const std::string path = storage::join(catalog.directory, name);
        if (error.reason == reasons::damaged)
            pruning.findings.push_back(
                {"BACKUP_MANIFEST_DAMAGED", Severity::warning, newest.full_name(), "",
                 fmt::format("{} is damaged, so retention neither counts nor deletes its backup", printable(path)),
                 Hint("backup verify", path)});
        else if (!pruning.unread)
            pruning.unread = not_counted_error(path, error);
    }
}

// Reads each backup at most once. One that cannot be read is not known to be usable.
class BackupVerifier {
  public:
    explicit BackupVerifier(const Catalog& catalog) : catalog_(catalog) {}

    bool is_usable(const CatalogEntry& backup) {
        const std::optional<Aof>& aof = backup.manifest.aof;
        const bool is_unfinished = aof && (aof->ended == "broken" || aof->is_open());
        if (backup.state != "ok" || is_unfinished || fatal_) return false;
        const auto [known, is_new] = usable_.emplace(&backup, false);
        if (is_new)
            known->second =
                std::ranges::all_of(backup.manifest.files(), std::bind_front(&BackupVerifier::matches, this));
        return known->second;
    }

    const std::optional<Error>& fatal() const { return fatal_; }
    const std::optional<Error>& unread() const { return unread_; }

  private:
    bool matches(const Part& part) {
        Sha256 sha256;
        const std::string path = storage::join(catalog_.directory, part.file);
        const Result<void> read = catalog_.store->read(path, [&](std::string_view bytes) {
            sha256.add(bytes);
            return Result<void>{};
        });
        if (read) return sha256.hex() == part.sha256;
        const Error& error = read.error();
        if (!concerns_one_file(error)) fatal_ = error;
        // A file that is gone was deleted by another run.
        if (error.code != ErrorCode::not_found && !unread_) unread_ = not_counted_error(path, error);
        return false;
    }

    const Catalog& catalog_;
    std::map<const CatalogEntry*, bool> usable_;
    std::optional<Error> fatal_, unread_;
};

// Compares what is known before a backup is made, so that a dry run decides in the same way.
bool is_much_smaller(const Manifest& backup, const Manifest& than) {
    constexpr int64_t noise_bytes = 1 << 20;  // the server counts some of its own memory as data
    if (backup.keys && 2 * backup.total_keys() < than.total_keys()) return true;
    return backup.dataset_bytes && 2 * *backup.dataset_bytes + noise_bytes < than.dataset_bytes.value_or(0);
}

// A scan replaces no backup from one instant, and none with functions that it could not read.
bool is_less_complete(const Manifest& backup, const Manifest& than) {
    if (!backup.scan) return false;
    return !than.scan || (!backup.scan->functions_not_read.empty() && than.functions > 0);
}

bool is_worse(const Manifest& backup, const Manifest& than) {
    return is_much_smaller(backup, than) || is_less_complete(backup, than);
}

// A recording is as old as its end.
bool is_young(const Manifest& backup, const Manifest& newest, std::optional<Millis> age) {
    if (backup.aof && backup.aof->is_open()) age = std::max<Millis>(age.value_or(Millis(0)), recording_abandoned_after);
    if (!age) return false;
    const std::optional<int64_t> then = parse_rfc3339(backup.end_time()), now = parse_rfc3339(newest.end_time());
    return !then || !now || std::chrono::seconds(*now - *then) <= *age;
}

bool may_replace(const Manifest& newest, const Manifest& old) {
    const bool is_older = std::tie(old.time, old.id) < std::tie(newest.time, newest.id);
    return is_older && old.id != newest.id && !old.safety && old.context == newest.context &&
           old.contents() == newest.contents();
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

Finding better_kept_finding(const Manifest& newest, const CatalogEntry& better) {
    const char* lack = better.manifest.scan ? "lack its function libraries" : "are not from one instant";
    return {"BACKUP_BETTER_KEPT",
            Severity::warning,
            newest.full_name(),
            "",
            fmt::format("backup {} was kept, because the newer backups {}", printable(better.path), lack),
            "if you no longer need it, delete the files of that backup"};
}

}  // namespace

Result<Pruning> plan_pruning(const Catalog& catalog, const Manifest& newest, const Retention& retention) {
    Pruning pruning;
    if (!retention.deletes()) return pruning;
    std::vector<const CatalogEntry*> older;  // the newest first
    int64_t namesakes = 0;
    for (auto old = catalog.backups.rbegin(); old != catalog.backups.rend(); ++old) {
        if (!may_replace(newest, old->manifest)) continue;
        if (compare_origin(old->manifest, newest) == Origin::same)
            older.push_back(&*old);
        else if (old->manifest.full_name() == newest.full_name())
            namesakes++;
    }
    // Nothing is read unless a backup can expire.
    const auto is_old = [&](const CatalogEntry* one) {
        const auto& before = retention.files_before;
        const bool is_concurrent = before && !before->contains(manifest_name(one->manifest));
        return !is_concurrent && !is_young(one->manifest, newest, retention.age);
    };
    if (older.size() < retention.count || std::ranges::none_of(older, is_old)) older.clear();

    BackupVerifier verifier(catalog);
    std::vector<const CatalogEntry*> kept;
    size_t usable = 1;
    for (const CatalogEntry* old : older) {
        const auto replaces_it = [&](const CatalogEntry* newer) {
            return !is_worse(newer->manifest, old->manifest) && verifier.is_usable(*newer);
        };
        if (usable < retention.count) {
            usable += verifier.is_usable(*old) ? 1 : 0;
        } else if (is_old(old)) {
            if (!is_worse(newest, old->manifest) || std::ranges::any_of(kept, replaces_it)) {
                pruning.expired.push_back(*old);
                continue;
            }
            const bool has_shrunk = is_much_smaller(newest, old->manifest);
            pruning.findings.push_back(has_shrunk ? shrunk_finding(newest, *old) : better_kept_finding(newest, *old));
        }
        kept.push_back(old);
    }
    if (verifier.fatal()) return fail(*verifier.fatal());
    pruning.unread = verifier.unread();
    report_unusable_manifests(catalog, newest, pruning);
    std::ranges::reverse(pruning.expired);
    if (namesakes > 0)
        pruning.findings.push_back(
            {"BACKUP_OF_NAMESAKE", Severity::info, newest.full_name(), "",
             fmt::format("kept {} with the same instance name that may belong to a different instance",
                         counted(namesakes, "backup")),
             Hint("backup list")});
    return pruning;
}

std::vector<std::string> abandoned_files(const Catalog& catalog, const Manifest& newest) {
    const auto cutoff = std::filesystem::file_time_type::clock::now() - std::chrono::hours(24);
    std::vector<std::string> names;
    Manifest killed = newest;
    for (const auto& [name, file] : catalog.files) {
        if (!storage::is_unfinished(name)) continue;
        killed.id = id_in(name);
        const std::string stem = file_stem(killed) + ".";
        if (killed.id.empty() || (!name.starts_with(stem) && !name.starts_with("." + stem))) continue;
        // Only a local directory has such files.
        std::error_code failed;
        const auto written = std::filesystem::last_write_time(storage::join(catalog.directory, name), failed);
        if (!failed && written < cutoff) names.push_back(name);
    }
    return names;
}

}  // namespace redisctl::backup
