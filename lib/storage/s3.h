// Amazon S3 and compatible stores as a Storage.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "storage/storage.h"

#include <memory>
#include <string>
#include <string_view>

namespace redisctl::storage {

inline constexpr std::string_view s3_scheme = "s3://";

// For the bucket of `url`; see storage_for(). Sends nothing yet.
Result<std::shared_ptr<Storage>> s3_storage(const std::string& url, const Environment& environment, net::Loop* loop);

}  // namespace redisctl::storage
