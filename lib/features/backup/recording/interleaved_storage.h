// Lets a single thread do other work during long transfers.
#pragma once

#include "storage/storage.h"

#include <functional>
#include <memory>

namespace redisctl::backup {

// Calls `meanwhile` before each chunk that is read or written, and before each deletion.
std::shared_ptr<storage::Storage> interleaved(std::shared_ptr<storage::Storage> store, std::function<void()> meanwhile);

}  // namespace redisctl::backup
