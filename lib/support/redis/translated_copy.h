// What a master of Redis 7.4 or later sends to a new replica, so that Valkey can load it: Valkey refuses an RDB for the
// number in its header, though most values are as they were. Streams are re-encoded in place. Behind the copy, and
// where there is none, every byte stays as it is, so that offsets and the partial resyncs after it are the servers' own
// business.
// Source: valkey src/rdb.c rdbCheckVersion, redis src/replication.c (the lines before the RDB); tried with Redis 8.0
// and 8.2 to Valkey 8.1 and 9.1.
#pragma once

#include "base/result.h"
#include "redis/codec.h"
#include "redis/rdb_facts.h"
#include "redis/rdb_stream_converter.h"
#include "redis/rdb_visitor.h"
#include "redis/rdb_walk.h"

#include <optional>
#include <string>
#include <string_view>

namespace redisctl::redis {

class TranslatedCopy final : private RdbVisitor {
  public:
    TranslatedCopy() : walk_(facts_, this) {}

    // Appends what the replica gets of the next bytes. Errors: refused (reason UNKNOWN_VALUE) before the replica has
    // all of a value that Valkey does not know: its process would end; protocol.
    Result<void> feed(std::string_view bytes, std::string& to_replica);

  private:
    Result<void> key(const RdbKey& key) override;
    Result<void> value(std::string_view bytes) override;
    Result<void> value_ends() override;
    Result<void> function(std::string_view) override { return {}; }
    void module_data(uint64_t begin, uint64_t end) override;

    // The offset in the RDB from which bytes may still be rewritten.
    uint64_t first_open_byte() const;
    bool take_line(std::string& to_replica);
    Result<void> take_copy(std::string& to_replica);

    struct OpenStream {
        explicit OpenStream(const RdbKey& its_key) : key(its_key), converter(its_key.type) {}

        RdbKey key;
        StreamConverter converter;
        std::optional<uint64_t> begin;  // of its value in the RDB
    };

    enum class In { replies, length, copy, checksum, rest } in_ = In::replies;
    RdbFacts facts_;
    rdb::Walk walk_;
    std::string held_;      // came, and is not passed on yet
    size_t with_walk_ = 0;  // bytes of it that the walk has already
    uint64_t passed_ = 0;   // bytes of the RDB
    std::optional<OpenStream> stream_;
};

// A replica's handshake without its listening port. Otherwise the master's Sentinels would remember the replica by
// the relay's address.
class NamelessReplica {
  public:
    // Appends what the master gets. Errors: protocol.
    Result<void> feed(std::string_view bytes, std::string& to_master);

  private:
    Decoder decoder_;
    size_t undecoded_ = 0;  // bytes of an incomplete command
    bool copies_ = false;   // it has asked for the data; newlines come then while it loads them
};

}  // namespace redisctl::redis
