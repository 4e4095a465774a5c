#include "backup/catalog.h"

#include "backup/identity.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace redisctl::backup {

namespace {

constexpr size_t largest_manifest = 1u << 20;

Result<void> list_files(Catalog& catalog) {
    TRY_ASSIGN(const std::vector<storage::Entry> entries, catalog.store->list(catalog.directory));
    for (const storage::Entry& entry : entries) {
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

Result<void> add_manifest(Catalog& catalog, const std::string& name) {
    const std::string path = storage::join(catalog.directory, name);
    const Result<std::string> text = catalog.store->read_text(path, largest_manifest);
    if (!text && text.error().code == ErrorCode::not_found) return {};  // another run has just deleted it
    if (!text && text.error().code != ErrorCode::io && text.error().code != ErrorCode::forbidden)
        return fail(text.error());
    // A damaged manifest may have lost all its content, but keeps its name.
    if (id_in(name).empty() && text.value_or("").find("BackupManifest") == std::string::npos) return {};
    Result<Manifest> manifest = text ? parse_manifest(*text) : fail(text.error());
    if (manifest && !id_in(name).empty() && id_in(name) != manifest->id)
        manifest = fail(ErrorCode::io, "its ID differs from the one in its file name");
    if (manifest) {
        catalog.backups.push_back(catalog_entry(catalog, std::move(*manifest), path));
        return {};
    }
    Error& error = catalog.unreadable[name] = manifest.error();
    if (text) error.cause = error.message + (error.cause.empty() ? "" : ": " + error.cause);
    error.message = fmt::format("{} cannot be read", printable(path));
    return {};
}

}  // namespace

Result<std::shared_ptr<storage::Storage>> open_storage(Context& context, const std::string& path) {
    return storage::storage_for(path, context.environment(), context.wired() ? &context.loop() : nullptr);
}

Result<Catalog> read_catalog(std::shared_ptr<storage::Storage> store, const std::string& directory) {
    Catalog catalog{std::move(store), directory.empty() ? "." : directory, {}, {}, {}};
    TRY(list_files(catalog));
    for (const auto& [name, file] : catalog.files)
        if (!file.is_directory && name.ends_with(".json") && !name.ends_with(objects_ending))
            TRY(add_manifest(catalog, name));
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
        if (one.manifest.has_rdb() && compare_origin(one.manifest, instance) != Origin::other) newest = &one;
    return newest;
}

std::optional<int64_t> time_of_last_good(const Catalog& catalog, const Manifest& instance) {
    std::optional<int64_t> time;
    for (const CatalogEntry& one : catalog.backups)
        if (one.state == "ok" && one.manifest.has_rdb() && compare_origin(one.manifest, instance) != Origin::other)
            time = std::max(time, parse_rfc3339(one.manifest.time));
    return time;
}

Result<void> remove(const Catalog& catalog, const CatalogEntry& backup) {
    for (const Part& part : backup.manifest.files()) TRY(catalog.store->remove(catalog.directory, part.file));
    return catalog.store->remove(catalog.directory, storage::name_of(backup.manifest_path));
}

}  // namespace redisctl::backup
