// Decodes a collection of an RDB element by element, from pieces that may end anywhere. No I/O.
#pragma once

#include "base/result.h"
#include "redis/rdb_front.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace redisctl::redis {

struct CollectionCommands {
    std::string_view add, length;
};
// nullopt for the types that cannot be split: strings, streams, modules, and the compact encodings.
std::optional<CollectionCommands> collection_commands(uint8_t type);

// The arguments with which CollectionCommands::add adds it.
struct RdbElement {
    std::string_view first;                       // the member, the field or the score
    std::optional<std::string_view> second = {};  // the value of a field, or the member with that score
    std::optional<int64_t> expires_at_ms = {};    // of a field
};

// Reads the types of collection_commands(), and every hash with expiring fields.
class ElementReader {
  public:
    using Consumer = std::function<Result<void>(const RdbElement&)>;
    ElementReader(uint8_t type, Consumer consume) : type_(type), consume_(std::move(consume)) {}

    // The bytes of RdbVisitor::value(). Errors of both: protocol; those of the consumer.
    Result<void> feed(std::string_view bytes);
    Result<void> finish();

  private:
    Result<void> drain();
    Result<void> read_header(rdb::Front& front);
    Result<void> read_entry(rdb::Front& front);
    Result<void> read_field(rdb::Front& front);
    Result<void> read_packed_fields(rdb::Front& front);
    Result<void> read_list_node(rdb::Front& front);

    uint8_t type_;
    Consumer consume_;
    std::string unread_;
    size_t fed_since_drain_ = 0;
    std::optional<uint64_t> entries_left_;
    uint64_t first_expiry_ = 0;
};

}  // namespace redisctl::redis
