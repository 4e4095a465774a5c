// Reads one file of a backup, and compares it with the manifest.
#pragma once

#include "backup_store/find.h"
#include "backup_store/manifest.h"
#include "base/result.h"
#include "storage/storage.h"

#include <string>

namespace redisctl::backup {

// Streams the plain content, which must not be trusted before this has succeeded. Errors: usage, without a passphrase;
// unauthenticated (WRONG_PASSPHRASE); io (DAMAGED); those of the storage and of `consume`.
Result<void> read_part(const Named& backup, const Part& part, const storage::Consumer& consume);
Result<std::string> text_of_part(const Named& backup, const Part& part);

}  // namespace redisctl::backup
