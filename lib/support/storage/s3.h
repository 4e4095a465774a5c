// Amazon S3 and compatible stores as a Storage.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "storage/storage.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace redisctl::storage {

inline constexpr std::string_view s3_scheme = "s3://";

// The size of the next part of a multipart upload of about `expected_bytes` (0: unknown).
size_t s3_part_bytes(uint64_t expected_bytes, size_t parts_before);

// For the bucket of `url`; see storage_for(). Sends nothing yet.
Result<std::shared_ptr<Storage>> s3_storage(const std::string& url, const Environment& environment, net::Loop* loop);

}  // namespace redisctl::storage
