// Estimates a value's memory, and for how long it blocks the server. The rates are those of a slow machine. Pure.
#pragma once

#include "base/time.h"
#include "redis/rdb_elements.h"
#include "redis/rdb_visitor.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl {

// A command that takes longer is avoided where possible.
inline constexpr Millis harmless_stall{50};

struct CommandCost {
    uint64_t bytes = 0;  // of its largest argument
    Millis stall{0};
};

struct ValueCost {
    CommandCost whole;                      // of one RESTORE
    std::optional<CommandCost> piece = {};  // of its largest piece; nullopt: it cannot be split, or need not be
};

// The bytes that a server needs for a key with this value, without key_memory().
uint64_t estimate_memory(uint8_t type, const redis::RdbValueSize& size);

// What it needs for the name and the expiry.
uint64_t key_memory(const redis::RdbKey& key);
// The part of that which MEMORY USAGE does not report.
uint64_t expiry_memory(const redis::RdbKey& key);

// Of freeing a collection that takes this much memory.
Millis stall_of_freeing(int64_t bytes);

// Measures one value after another. A large collection is decoded, so that it is only split if that will work.
class ValueMeter {
  public:
    void begin(uint8_t type);
    void add(std::string_view bytes);
    ValueCost finish();

  private:
    void decode(std::string_view bytes);
    uint64_t whole_nanoseconds() const;

    uint8_t type_ = 0;
    bool is_collection_ = false;
    std::string head_;
    std::optional<redis::ElementReader> reader_;
    uint64_t length_ = 0, elements_ = 0, plain_bytes_ = 0, largest_element_ = 0;
};

}  // namespace redisctl
