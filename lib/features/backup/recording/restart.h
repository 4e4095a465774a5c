// Finds the recording that a restarted recorder continues.
#pragma once

#include "backup/recording/recording.h"
#include "backup_store/manifest.h"

#include <memory>

namespace redisctl::backup {

// The newest recording of `instance` (see manifest_for()) by `backup aof --follow`, if all its files are there and have
// the encoding and the passphrase of `place`. Otherwise, and after any error, nullptr. Nothing is stored yet.
std::unique_ptr<Recording> reopen_latest(RecordingPlace place, const Manifest& instance);

}  // namespace redisctl::backup
