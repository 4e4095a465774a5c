// Finds a backup by what a user calls it: the path or URL of its file or manifest, its file's name, its ID, "latest",
// or "-" for stdin.
#pragma once

#include "backup_store/manifest.h"
#include "base/result.h"
#include "session/context.h"
#include "storage/encryption.h"
#include "storage/storage.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::backup {

// What "latest" has not read: the older manifests under the names of the same instance.
struct OlderBackups {
    std::string directory, contents;
    std::vector<std::string> manifests;  // the newest first
};

// About an RDB that a temporary server has made of an AOF.
struct LoadedAof {
    std::string path;
    std::string time;             // RFC 3339, that the data has reached; empty: unknown
    std::vector<Error> warnings;  // how the data may differ from what was asked for
};

struct Named {
    std::string path;                  // as of CatalogEntry
    std::optional<Manifest> manifest;  // nullopt: it has none, or a damaged one
    std::shared_ptr<storage::Storage> store = storage::local_storage();
    std::shared_ptr<storage::Passphrase> passphrase = std::make_shared<storage::Passphrase>("");
    std::string manifest_error = {};  // why its manifest cannot be read
    bool is_private = false;          // a plain file that this process made, so that a restore needs no copy

    std::optional<Error> read_error = {};  // the storage did not deliver its manifest, which may be undamaged
    std::optional<OlderBackups> older = {};
    std::optional<LoadedAof> loaded = {};

    Result<void> readable() const { return read_error ? fail(*read_error) : Result<void>{}; }
    std::string id() const;      // empty: it has none
    bool is_local_file() const;  // or directory; not in a bucket, and no pipe
    std::string folder() const;  // of its manifest or file; "." for a pipe
};

struct Search {
    std::string directory = {};  // empty: the current one
    std::string passphrase_file = {};
    std::string_view contents = {};  // what "latest" must hold: "rdb", "aof", "config"; empty: anything
};

// Several if the instances of one run share the ID. "latest" is the newest backup of each instance, except safety
// backups; a damaged one is not skipped, so that an older one is never restored unnoticed.
// Reads only the manifests that it needs. Errors: not_found; usage; those of the storage.
Result<std::vector<Named>> find_backups(Context& context, const std::string& what, const Search& search);

// Continues the search for "latest": `latest` and older backups, the newest first, up to the first that `is_wanted`
// accepts. It reads a bounded number of manifests, and none of a backup that began after `begun_by` (Unix seconds).
// Errors: those of the storage.
Result<std::vector<Named>> latest_and_older(const Named& latest, const std::function<bool(const Named&)>& is_wanted,
                                            std::optional<int64_t> begun_by = {});

// Whether the backup, or an older one of its series, has the file names that `instance` gives its backups.
bool is_named_after(const Named& backup, Manifest instance);

// Every backup in the directory, including those whose manifest is damaged or missing. Errors: as above.
Result<std::vector<Named>> all_backups(Context& context, const Search& search);

}  // namespace redisctl::backup
