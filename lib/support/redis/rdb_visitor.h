// Who hears what stands in an RDB while it is read: each key, and its value as it lies there. Behind its type that is
// byte for byte what DUMP of the same server says, but for DUMP's footer (redis src/cluster.c createDumpPayload).
#pragma once

#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl::redis {

struct RdbKey {
    uint64_t database = 0;
    std::string name;
    uint8_t type = 0;                      // of its value: the first byte of a DUMP
    std::optional<int64_t> expires_at_ms;  // since the epoch; nullopt: never
    // What its server knew of its use, where it evicts by that.
    std::optional<uint64_t> idle_seconds;
    std::optional<uint8_t> frequency;
    bool is_blessed = false;                   // BLESS SET … NO-EVICT of Redis 8.12, which no DUMP includes
    std::optional<uint8_t> unknown_type = {};  // the real first byte, if `type` is rdb_type::unknown
};

struct RdbValueSize {
    uint64_t bytes = 0;       // uncompressed
    uint64_t strings = 0;     // a listpack is one string
    uint64_t stream_ids = 0;  // a pending entry has two: in its group, and in its consumer
};

// An error of any of these ends the reading, and is what the reader says.
class RdbVisitor {
  public:
    virtual ~RdbVisitor() = default;
    virtual Result<void> key(const RdbKey& key) = 0;
    virtual Result<void> value(std::string_view bytes) = 0;   // of the last key, behind its type; piece by piece
    virtual void value_size(const RdbValueSize& /*size*/) {}  // just before value_ends()
    virtual Result<void> value_ends() = 0;
    virtual Result<void> function(std::string_view code) = 0;  // of a library
    // What a module has saved outside its keys, by its offsets in the file.
    virtual void module_data(uint64_t /*begin*/, uint64_t /*end*/) {}
};

}  // namespace redisctl::redis
