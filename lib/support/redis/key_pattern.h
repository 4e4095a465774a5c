// The glob-style patterns of KEYS and SCAN. Unlike fnmatch(3), they work on any bytes.
#pragma once

#include <string_view>

namespace redisctl::redis {

bool matches_key_pattern(std::string_view pattern, std::string_view key);

}  // namespace redisctl::redis
