// The way through an RDB, from its header to its end mark: over values by their lengths, in pieces that may end
// anywhere. rdb_reader adds the checksum.
#pragma once

#include "base/result.h"
#include "redis/rdb_facts.h"
#include "redis/rdb_front.h"
#include "redis/rdb_visitor.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::redis::rdb {

class Walk {
  public:
    // Facts are filled on the way. The visitor may be nullptr: then nothing of keys and values is kept at all.
    Walk(RdbFacts& facts, RdbVisitor* visitor) : facts_(facts), visitor_(visitor) {}

    // Errors: protocol: this is no RDB, or it is broken, and where; those of the visitor.
    Result<void> feed(std::string_view bytes);

    bool begun() const { return begun_; }
    bool ended() const { return ended_; }
    // Neither at its end nor at something that is not known here.
    bool going() const { return !ended_ && facts_.not_counted.empty(); }
    uint64_t walked() const { return walked_; }    // bytes
    uint64_t counted() const { return counted_; }  // keys
    // The last byte walked is the type of a key that the visitor has not got yet.
    bool awaits_key_name() const { return in_ == In::name; }
    // Where the module data starts that is being read; nullopt outside of it.
    std::optional<uint64_t> module_data_begin() const { return module_data_begin_; }
    Error broken(std::string_view why) const;

  private:
    // Part of a shape, so many times more.
    struct Frame {
        std::string_view shape;
        uint64_t times = 1;
        size_t at = 0;
    };

    Result<void> step(Front& front);
    Result<void> header(Front& front);
    Result<void> opcode(Front& front);
    Result<void> note(Front& front);
    Result<void> function(Front& front);
    Result<void> begin_value(uint8_t type);
    Result<void> key_name(Front& front);
    Result<void> piece(Front& front);
    Result<void> of_module(Front& front);
    Result<void> array(Front& front);
    Result<void> array_element(Front& front);
    Result<void> group(Front& front);
    Result<void> tell(std::string_view bytes);
    Result<void> end_value();

    RdbFacts& facts_;
    RdbVisitor* visitor_;
    uint64_t walked_ = 0, counted_ = 0;
    std::string rest_;      // the begin of something that is not all there
    uint64_t to_skip_ = 0;  // bytes of a value
    std::optional<uint64_t> module_data_begin_;
    std::vector<Frame> frames_;
    RdbValueSize size_;  // of the current value
    RdbDatabase* database_ = nullptr;
    RdbKey key_;  // what is known of the next one, or of the one whose value is walked over
    std::string metadata_;  // what modules have attached to the next key; only kept for a visitor
    enum class In { between, metadata, name, value } in_ = In::between;
    bool begun_ = false, ended_ = false, valkey_ = false;
};

}  // namespace redisctl::redis::rdb
