// Re-encodes a hash with expiring fields from the encodings of Redis to that of Valkey, or the reverse. No I/O.
#pragma once

#include "base/result.h"
#include "redis/rdb_elements.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace redisctl::redis {

class HashConverter {
  public:
    // `to`: rdb_type::valkey_expiring_hash or rdb_type::expiring_hash. Fields that have expired by `now_ms` are left
    // out.
    HashConverter(uint8_t from, uint8_t to, int64_t now_ms);
    HashConverter(const HashConverter&) = delete;
    HashConverter& operator=(const HashConverter&) = delete;

    // The bytes of RdbVisitor::value(). Errors of both: protocol.
    Result<void> feed(std::string_view bytes) { return reader_.feed(bytes); }
    // The new value, without its type; empty if all fields have expired.
    Result<std::string> finish();

  private:
    Result<void> add(const RdbElement& field);
    std::string header() const;

    uint8_t to_;
    int64_t now_ms_;
    ElementReader reader_;
    uint64_t fields_ = 0;
    std::string value_;
};

}  // namespace redisctl::redis
