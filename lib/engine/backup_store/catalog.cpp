#include "backup_store/catalog.h"

#include "backup_store/identity.h"
#include "base/reasons.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace redisctl::backup {

namespace {

constexpr size_t largest_manifest = 16u << 20;

// The manifest of `entry` in an earlier catalog; nullptr if it may have changed since.
const Manifest* unchanged_manifest(const Catalog& known, const storage::Entry& entry) {
    const auto file = known.files.find(entry.name);
    if (file == known.files.end() || file->second.bytes != entry.bytes) return nullptr;
    const std::string path = storage::join(known.directory, entry.name);
    const auto backup = std::ranges::find(known.backups, path, &CatalogEntry::manifest_path);
    if (backup == known.backups.end()) return nullptr;
    const std::optional<Aof>& aof = backup->manifest.aof;
    return aof && aof->is_open() ? nullptr : &backup->manifest;
}

void copy_aof_listing(const Catalog& known, const Manifest& manifest, Catalog& catalog) {
    const std::string directory = aof_folder_name(manifest);
    if (const auto own = known.files.find(directory); own != known.files.end()) catalog.files.insert(*own);
    auto file = known.files.lower_bound(directory + "/");
    for (; file != known.files.end() && file->first.starts_with(directory + "/"); ++file) catalog.files.insert(*file);
}

// Skips the directories that the catalog has already.
Result<void> list_files(Catalog& catalog, const std::vector<storage::Entry>& entries) {
    for (const storage::Entry& entry : entries) {
        const auto copied = catalog.files.find(entry.name);
        if (copied != catalog.files.end() && copied->second.is_directory) continue;
        catalog.files[entry.name] = entry;
        if (!entry.is_directory || !entry.name.ends_with(".aof") || id_in(entry.name).empty()) continue;
        const auto inside = catalog.store->list(storage::join(catalog.directory, entry.name));
        if (!inside && inside.error().code == ErrorCode::not_found) continue;
        TRY(inside);
        for (const storage::Entry& file : *inside) catalog.files[entry.name + "/" + file.name] = file;
    }
    return {};
}

CatalogEntry catalog_entry(const Catalog& catalog, Manifest manifest, const std::string& path) {
    CatalogEntry backup{std::move(manifest), path, path, {}};
    if (!backup.manifest.missing.empty()) backup.state = "incomplete";
    if (!backup.manifest.not_restorable.empty()) backup.state = "unrestorable";
    if (backup.manifest.has_rdb()) backup.path = storage::join(catalog.directory, backup.manifest.file);
    for (const Part& part : backup.manifest.files()) {
        const auto found = catalog.files.find(part.file);
        if (found == catalog.files.end()) {
            backup.state = "missing";
            break;
        }
        if (part.file == backup.manifest.file) backup.bytes = found->second.bytes;
        if (found->second.bytes != part.bytes) backup.state = "size";
    }
    return backup;
}

// A safety backup has the data that a change has discarded.
bool protects_data_of(const Manifest& backup, const Manifest& instance) {
    return backup.has_rdb() && !backup.safety && compare_origin(backup, instance) != Origin::other;
}

}  // namespace

bool may_be_manifest(std::string_view name) {
    return name.ends_with(".json") && !name.ends_with(objects_ending);
}

bool concerns_one_file(const Error& error) {
    return error.code == ErrorCode::not_found || error.code == ErrorCode::io || error.code == ErrorCode::forbidden;
}

Result<Manifest> read_manifest(storage::Storage& store, const std::string& path) {
    const std::string id = id_in(storage::name_of(path));
    const std::string unreadable = fmt::format("{} cannot be read", printable(path));
    Result<std::string> text = store.read_text(path, largest_manifest);
    if (!text && !concerns_one_file(text.error())) return fail(text.error());
    // A damaged manifest may have lost all its content, but keeps its name.
    if (id.empty() && text.value_or("").find("BackupManifest") == std::string::npos)
        return fail(ErrorCode::not_found, fmt::format("{} is not a backup manifest", printable(path)));
    if (!text) {
        text.error().message = unreadable;
        return fail(text.error());
    }
    Result<Manifest> manifest = parse_manifest(*text);
    if (manifest && !id.empty() && id != manifest->id)
        manifest = fail(ErrorCode::io, "its ID differs from the one in its file name");
    if (manifest) return manifest;
    Error& error = manifest.error();
    error.cause = error.message + (error.cause.empty() ? "" : ": " + error.cause);
    error.message = unreadable;
    if (error.reason.empty()) error.reason = reasons::damaged;
    return manifest;
}

Result<std::shared_ptr<storage::Storage>> open_storage(Context& context, const std::string& path) {
    return storage::storage_for(path, context.environment(), context.wired() ? &context.loop() : nullptr);
}

Result<Catalog> read_catalog(std::shared_ptr<storage::Storage> store, const std::string& directory,
                             const Catalog* known) {
    Catalog catalog{std::move(store), directory.empty() ? "." : directory, {}, {}, {}};
    TRY_ASSIGN(const std::vector<storage::Entry> entries, catalog.store->list(catalog.directory));
    const auto is_listed = [&](const std::string& name) {
        return std::ranges::count(entries, name, &storage::Entry::name) > 0;
    };
    std::map<std::string, Manifest> manifests;
    for (const storage::Entry& entry : entries) {
        if (entry.is_directory || !may_be_manifest(entry.name)) continue;
        const std::string path = storage::join(catalog.directory, entry.name);
        if (const Manifest* unchanged = known != nullptr ? unchanged_manifest(*known, entry) : nullptr) {
            manifests[path] = *unchanged;
            if (unchanged->aof && is_listed(aof_folder_name(*unchanged))) copy_aof_listing(*known, *unchanged, catalog);
            continue;
        }
        Result<Manifest> manifest = read_manifest(*catalog.store, path);
        if (manifest)
            manifests[path] = std::move(*manifest);
        else if (!concerns_one_file(manifest.error()))
            return fail(manifest.error());
        else if (manifest.error().code != ErrorCode::not_found)  // another run may have just deleted it
            catalog.unreadable[entry.name] = manifest.error();
    }
    // After the manifests, so that the listing has every segment that a running recording has committed.
    TRY(list_files(catalog, entries));
    for (auto& [path, manifest] : manifests)
        catalog.backups.push_back(catalog_entry(catalog, std::move(manifest), path));
    std::ranges::sort(catalog.backups, {},
                      [](const CatalogEntry& one) { return std::tie(one.manifest.time, one.manifest.id, one.path); });
    return catalog;
}

Result<Catalog> read_catalog(Context& context, const std::string& directory) {
    TRY_ASSIGN(auto store, open_storage(context, directory));
    return read_catalog(std::move(store), directory);
}

const CatalogEntry* newest_with_data(const Catalog& catalog, const Manifest& instance) {
    const CatalogEntry* newest = nullptr;
    for (const CatalogEntry& one : catalog.backups)
        if (protects_data_of(one.manifest, instance)) newest = &one;
    return newest;
}

std::optional<int64_t> time_of_last_good(const Catalog& catalog, const Manifest& instance) {
    std::optional<int64_t> time;
    for (const CatalogEntry& one : catalog.backups)
        if (one.state == "ok" && protects_data_of(one.manifest, instance))
            time = std::max(time, parse_rfc3339(one.manifest.end_time()));
    return time;
}

std::optional<int64_t> time_of_last_recording(const Catalog& catalog, const Manifest& instance) {
    std::optional<int64_t> time;
    for (const CatalogEntry& one : catalog.backups) {
        const std::optional<Aof>& aof = one.manifest.aof;
        if (!aof || !aof->continuation || compare_origin(one.manifest, instance) == Origin::other) continue;
        time = std::max(time, parse_rfc3339(aof->time));
    }
    return time;
}

Result<void> remove(const Catalog& catalog, const CatalogEntry& backup) {
    std::set<std::string> files;
    for (const Part& part : backup.manifest.files()) files.insert(part.file);
    for (const char* start : {"/appendonly.aof.", "/.appendonly.aof."}) {
        const std::string prefix = aof_folder_name(backup.manifest) + start;
        auto file = catalog.files.lower_bound(prefix);
        for (; file != catalog.files.end() && file->first.starts_with(prefix); ++file) files.insert(file->first);
    }
    for (const std::string& file : files) TRY(catalog.store->remove(catalog.directory, file));
    return catalog.store->remove(catalog.directory, storage::name_of(backup.manifest_path));
}

}  // namespace redisctl::backup
