#include "redis/rdb_types.h"

#include <fmt/core.h>

namespace redisctl::redis {

std::string describe_type(uint8_t type) {
    constexpr uint8_t first_stream = 15, second_stream = 19;
    constexpr uint8_t packed_hash = 16, packed_zset = 17, packed_list = 18, packed_set = 20;
    if (is_expiring_hash(type)) return "a hash with expiring fields";
    switch (type) {
        case rdb_type::module:
            return "a module value";
        case rdb_type::array:
            return "an array";
        case rdb_type::with_metadata:
            return "a value with a module's metadata";
        case rdb_type::unknown:
            return "a value of a type that only Valkey has";
        case first_stream:
        case second_stream:
        case rdb_type::stream:
        case rdb_type::idempotent_stream:
        case rdb_type::releasing_stream:
            return "a stream";
        case packed_hash:
            return "a hash";
        case packed_zset:
            return "a sorted set";
        case packed_list:
            return "a list";
        case packed_set:
            return "a set";
        default:
            return fmt::format("a value of RDB type {}", type);
    }
}

}  // namespace redisctl::redis
