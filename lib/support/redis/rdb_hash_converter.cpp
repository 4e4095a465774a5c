#include "redis/rdb_hash_converter.h"

#include "redis/rdb_append.h"
#include "redis/rdb_types.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace redisctl::redis {

HashConverter::HashConverter(uint8_t from, uint8_t to, int64_t now_ms)
    : to_(to), now_ms_(now_ms), reader_(from, std::bind_front(&HashConverter::add, this)), value_(header()) {}

// Redis stores each expiry relative to a time that is not later than any of them.
std::string HashConverter::header() const {
    std::string bytes;
    if (to_ == rdb_type::expiring_hash) rdb::append_little_endian(bytes, static_cast<uint64_t>(now_ms_));
    rdb::append_long_length(bytes, fields_);
    return bytes;
}

Result<void> HashConverter::add(const RdbElement& field) {
    const std::optional<int64_t>& expiry = field.expires_at_ms;
    if (expiry && *expiry <= now_ms_) return {};
    fields_++;
    if (to_ == rdb_type::expiring_hash)
        rdb::append_length(value_, expiry ? static_cast<uint64_t>(*expiry - now_ms_) + 1 : 0);
    rdb::append_string(value_, field.first);
    rdb::append_string(value_, field.second.value_or(""));
    if (to_ == rdb_type::valkey_expiring_hash)
        rdb::append_little_endian(value_, static_cast<uint64_t>(expiry.value_or(-1)));
    return {};
}

Result<std::string> HashConverter::finish() {
    TRY(reader_.finish());
    if (fields_ == 0) return "";
    std::ranges::copy(header(), value_.begin());
    return std::move(value_);
}

}  // namespace redisctl::redis
