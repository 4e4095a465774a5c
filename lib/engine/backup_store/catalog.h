// The backups in a directory. Only files that a manifest names are ever read or deleted.
#pragma once

#include "backup_store/manifest.h"
#include "base/result.h"
#include "session/context.h"
#include "storage/storage.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::backup {

struct CatalogEntry {
    Manifest manifest;
    std::string manifest_path, path;  // path: of the RDB; of the manifest where there is none
    std::optional<uint64_t> bytes;    // current size of the RDB; nullopt if it is missing
    // missing: a file is not there; size: one has another size; incomplete: not all that it should hold was saved;
    // unrestorable: see Manifest::not_restorable.
    std::string_view state = "ok";
};

struct Catalog {
    std::shared_ptr<storage::Storage> store;
    std::string directory;
    std::vector<CatalogEntry> backups;            // the oldest first
    std::map<std::string, Error> unreadable;      // manifests, by file name; errors as of read_manifest()
    std::map<std::string, storage::Entry> files;  // all, by name; an AOF's as "NAME.aof/FILE"
};

// The storage of `path`, whose waits keep the context's connections and locks alive. Errors: usage.
Result<std::shared_ptr<storage::Storage>> open_storage(Context& context, const std::string& path);

// Whether a file of this name may be a backup's manifest.
bool may_be_manifest(std::string_view name);

// Errors: not_found, also for another program's JSON; io (DAMAGED), only if the content was read and is wrong; those of
// the storage.
Result<Manifest> read_manifest(storage::Storage& store, const std::string& path);

// False for an error that concerns the whole storage or the command, such as a timeout or Ctrl-C.
bool concerns_one_file(const Error& error);

// An empty `directory` is the current one. With `known`, an earlier catalog of it, only the manifests that are new,
// have another size or belong to an open recording are read, and only their AOFs are listed. Errors: those of the
// storage.
Result<Catalog> read_catalog(std::shared_ptr<storage::Storage> store, const std::string& directory,
                             const Catalog* known = nullptr);
Result<Catalog> read_catalog(Context& context, const std::string& directory);

// The newest backup with an RDB that may be of `instance` (see manifest_for()); nullptr if there is none.
const CatalogEntry* newest_with_data(const Catalog& catalog, const Manifest& instance);
// The time of the newest data in such a backup in the state "ok", in Unix seconds.
std::optional<int64_t> time_of_last_good(const Catalog& catalog, const Manifest& instance);
// The time up to which `backup aof --follow` has recorded `instance`.
std::optional<int64_t> time_of_last_recording(const Catalog& catalog, const Manifest& instance);

// The files first, including those that a killed recording had not listed yet; then their manifest. Errors: those of
// the storage.
Result<void> remove(const Catalog& catalog, const CatalogEntry& backup);

}  // namespace redisctl::backup
