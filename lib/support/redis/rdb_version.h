// Which format of RDB a server writes, and whether another one can load it: a replica that syncs in full and a server
// that is started again both have to. Source: RDB_VERSION in src/rdb.h of the releases.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace redisctl::redis {

struct Release {
    std::string_view server;   // redis | valkey
    std::string_view version;  // "7.0.15"
};

// The last type of a value that both Redis and Valkey know (redis/rdb_shape.cpp).
inline constexpr uint8_t last_common_type = 21;

// Valkey numbers its own formats from here on.
inline constexpr int first_valkey_format = 80;

// nullopt: redisctl does not know this release, which is usually a later one.
std::optional<int> rdb_version_of(const Release& release);

// The oldest format, from 9 on, that has this value type of a file in `format`; `format` if the type is unknown.
int oldest_format_with(uint8_t type, int format);

// Could the reader load it if only its number were another one? Valkey loads nothing from Redis 7.4 and later for that.
bool only_number_differs(const Release& reader, const Release& writer);

// Whether both are of one product, and the first is not older, by the minor version.
bool is_same_or_later(const Release& release, const Release& than);

// A release loads whatever an earlier one of its product writes or loads. nullopt: that does not decide it, and one of
// the formats is unknown.
std::optional<bool> can_load(const Release& reader, const Release& writer);

}  // namespace redisctl::redis
