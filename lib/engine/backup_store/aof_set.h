// The files of an AOF from which a server can start: a set of `backup aof`, the folder of a server of 7.0 and later
// (appenddirname, with its list of files), or the one file of an older server (redis src/aof.c, "AOF manifest").
#pragma once

#include "backup_store/find.h"
#include "backup_store/manifest.h"
#include "base/result.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::backup {

struct AofSet {
    std::string path;                  // of its folder, or of the one file
    std::vector<std::string> files;    // by their names in the folder, as they are loaded; empty: it is one file
    uint64_t bytes = 0;                // of all of them as they are stored; 0 if unknown
    std::optional<Manifest> manifest;  // nullopt: it is none of ours
    // Of its base, where that is an RDB and was read: redis-ver, valkey-ver …
    std::map<std::string, std::string> notes;

    Named source;  // for its storage and passphrase

    std::vector<std::string> paths() const;
    std::string above() const;  // the folder that it is in
};

// What was named, by its path, or by what find_backups() knows of it. Errors: not_found: there is none, or its files
// are not; refused: it is a backup without an AOF, or one file of a set; io.
Result<AofSet> aof_set(const Named& named);

// Whether a local path is a server's AOF: its directory, the data directory above that, its manifest, or a single file.
bool is_aof_of_server(const std::string& path);

// Checks the base of a server's own AOF; nothing vouches for the rest. copy_for_server() checks our backups while it
// copies them. Errors: refused (NOT_WHOLE), with the check that failed; io; interrupted.
Result<void> verify(AofSet& set);

// The refusal (NOT_WHOLE) of a set that is damaged.
Error damaged_aof(const AofSet& set, const std::string& cause);

}  // namespace redisctl::backup
