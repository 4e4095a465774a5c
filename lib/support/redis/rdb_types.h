// The value types on which Redis and Valkey differ. rdb_shape.cpp has their layouts.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace redisctl::redis {

namespace rdb_type {
inline constexpr uint8_t module = 7;
inline constexpr uint8_t stream = 21;                // Redis 7.2 to 8.4, and Valkey
inline constexpr uint8_t valkey_expiring_hash = 22;  // Valkey 9
inline constexpr uint8_t expiring_hash = 24;         // Redis 7.4
inline constexpr uint8_t packed_expiring_hash = 25;
inline constexpr uint8_t idempotent_stream = 26;  // every stream of Redis 8.6
inline constexpr uint8_t releasing_stream = 27;   // every stream of Redis 8.8
inline constexpr uint8_t array = 28;
inline constexpr uint8_t with_metadata = 243;
// Stands for a type that only Valkey has, whose own number means something else in Redis. No server uses it.
inline constexpr uint8_t unknown = 255;
}  // namespace rdb_type

// Begins an RDB that Valkey 9.2 has compressed as a whole (valkey src/compression_stream.h).
inline constexpr std::string_view compressed_stream_magic = "VCS";

// Precedes a key that is protected from eviction (redis src/rdb.h RDB_OPCODE_KEY_NOEVICT).
inline constexpr uint8_t blessed_opcode = 241;

inline bool is_newer_stream(uint8_t type) {
    return type == rdb_type::idempotent_stream || type == rdb_type::releasing_stream;
}

inline bool is_expiring_hash(uint8_t type) {
    return type == rdb_type::valkey_expiring_hash || type == rdb_type::expiring_hash ||
           type == rdb_type::packed_expiring_hash;
}

// For a message about a type that a server lacks: "a hash with expiring fields".
std::string describe_type(uint8_t type);

}  // namespace redisctl::redis
