// Verifies an RDB file offline, using only the file and its manifest, if any.
#pragma once

#include "backup_store/find.h"
#include "base/result.h"
#include "changes/plan/check.h"
#include "redis/rdb_visitor.h"
#include "storage/storage.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::backup {

// Named manifest, size, sha256, rdb, checksum, keys, restorable, part, commands or complete.
using changes::Check;

inline constexpr const char* complete_check = "complete";
// Only present if it fails. The file is undamaged, so a restore may still be tried.
inline constexpr const char* restorable_check = "restorable";

// Why an undamaged RDB with these contents cannot be relied on to bring an instance back; empty if it can.
std::string why_not_restorable(const redis::RdbFacts& facts);

struct Checked {
    std::vector<Check> checks;
    std::optional<redis::RdbFacts> facts;  // nullopt: it is broken, or encrypted and no passphrase was given
    uint64_t bytes = 0;
    std::string sha256;

    bool whole() const;  // no check failed
};

// Reads the file once. The visitor gets each key, and `copy` the plain bytes that were checked. Errors: those of the
// storage, of the passphrase and of `copy`.
Result<Checked> check_rdb(const Named& backup, redis::RdbVisitor* visitor = nullptr,
                          const storage::Consumer& copy = {});

// Compares each part with the manifest, counts an AOF's commands, and checks that the backup is complete. Errors: those
// of the passphrase; those of the storage, except for a missing file.
Result<std::vector<Check>> check_parts(const Named& backup);

}  // namespace redisctl::backup
