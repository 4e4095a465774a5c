// The two formats in which an RDB stores the nodes of a list: listpacks, and ziplists before Redis 7.0.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::redis {

// The elements, with integers as text; nullopt if the bytes are invalid.
std::optional<std::vector<std::string>> unpack_listpack(std::string_view bytes);
std::optional<std::vector<std::string>> unpack_ziplist(std::string_view bytes);

}  // namespace redisctl::redis
