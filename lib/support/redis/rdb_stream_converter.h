// Re-encodes a stream of Redis 8.6 or later as rdb_type::stream, which Valkey loads. The entries come first and stay as
// they are, so only the tail with the groups is held. No I/O.
#pragma once

#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl::redis {

// The older encoding needs an owner for each pending entry, so this consumer gets those that XNACK has released.
inline constexpr std::string_view released_entries_consumer = "redisctl-released";

struct StreamTail {
    std::string bytes;
    // What the older encoding cannot hold.
    uint64_t released_entries = 0;
    uint64_t idempotent_ids = 0;  // by which XADD IDMP detects duplicates; they are left out
};

class StreamConverter {
  public:
    explicit StreamConverter(uint8_t type) : type_(type) {}

    // The bytes of RdbVisitor::value(), in pieces that may end anywhere.
    void feed(std::string_view bytes);
    // So many of the bytes fed so far belong to the entries.
    uint64_t unchanged_bytes() const { return unchanged_; }
    // What follows the entries. `now_ms`: when an added consumer was last seen. Errors: protocol.
    Result<StreamTail> finish(int64_t now_ms) const;

  private:
    bool is_in_entries() const { return is_valid_ && (strings_left_ != uint64_t{0} || to_skip_ > 0); }
    size_t read_head(std::string_view bytes);

    uint8_t type_;
    bool is_valid_ = true;
    std::optional<uint64_t> strings_left_;  // of the entries
    uint64_t to_skip_ = 0, unchanged_ = 0;
    std::string held_;  // an incomplete length, or the tail
};

}  // namespace redisctl::redis
