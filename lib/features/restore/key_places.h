// A set of keys of one RDB, identified by their place in it. It takes one bit per key.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace redisctl {

class KeyPlaces {
  public:
    // The end of the bitmap, so that a journal need not repeat all of it.
    struct Tail {
        size_t offset = 0;
        std::string bytes;
    };

    bool empty() const { return bits_.empty(); }
    bool contains(uint64_t place) const { return place / 8 < bits_.size() && (bits_[place / 8] & mask(place)) != 0; }
    void insert(uint64_t place) {
        const size_t at = place / 8;
        if (at >= bits_.size()) bits_.resize(at + 1);
        bits_[at] = static_cast<char>(bits_[at] | mask(place));
        unchanged_bytes_ = std::min(unchanged_bytes_, at);
    }

    // Covers all changes since the last call.
    Tail take_changes() {
        const size_t offset = std::exchange(unchanged_bytes_, bits_.size());
        return {offset, bits_.substr(offset)};
    }
    // If an earlier tail was lost, its keys count as members.
    void apply(const Tail& tail) {
        bits_.resize(tail.offset, '\xff');
        bits_ += tail.bytes;
    }

  private:
    static int mask(uint64_t place) { return 1 << (place % 8); }

    std::string bits_;
    size_t unchanged_bytes_ = 0;
};

}  // namespace redisctl
