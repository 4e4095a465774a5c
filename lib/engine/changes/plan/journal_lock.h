// The file lock that makes one process the owner of an operation. It is released when the file is closed or the process
// ends.
#pragma once

#include "base/fd.h"
#include "base/result.h"

#include <string>

namespace redisctl::changes {

// Errors: refused (LOCKED). On a file system without locks, no owner is known to have ended.
Result<void> lock_journal(const Fd& file, const std::string& operation);

// Opens a journal for appending and locks it. Waits for the watchdog of a killed run, which may be ending the
// operation. Errors: refused, if the journal cannot be written or stays locked (LOCKED).
Result<Fd> open_locked_journal(const std::string& path, const std::string& operation);

bool is_journal_locked(const std::string& path);

}  // namespace redisctl::changes
