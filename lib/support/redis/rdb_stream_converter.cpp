#include "redis/rdb_stream_converter.h"

#include "redis/rdb_append.h"
#include "redis/rdb_front.h"
#include "redis/rdb_types.h"

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::redis {

namespace {

constexpr size_t stream_id_size = 16, stream_time_size = 8;

// Throws rdb::Short for any tail that is invalid: all of it is there.
class StreamTailReader {
  public:
    StreamTailReader(std::string_view bytes, uint8_t type, int64_t now_ms)
        : bytes_(bytes), front_(bytes), type_(type), now_ms_(now_ms) {}

    StreamTail read() {
        skip_numbers(8);  // the length, three IDs, and the number of entries ever added
        for (uint64_t groups = number(); groups > 0; groups--) read_group();
        tail_.bytes += take_read();
        skip_numbers(2);  // the settings of XCFGSET
        for (uint64_t producers = number(); producers > 0; producers--) read_producer();
        skip_numbers(2);  // statistics
        if (front_.left() > 0) throw rdb::Short{};
        return std::move(tail_);
    }

  private:
    uint64_t number() {
        const auto length = front_.length();
        if (!length || length->coded) throw rdb::Short{};
        return length->value;
    }

    void skip_numbers(int count) {
        for (int i = 0; i < count; i++) number();
    }

    std::string name() {
        std::optional<std::string> text = front_.string();
        if (!text) throw rdb::Short{};
        return std::move(*text);
    }

    std::string_view ids() {
        const uint64_t count = number();
        if (count > front_.left() / stream_id_size) throw rdb::Short{};
        return front_.take(count * stream_id_size);
    }

    // The bytes that were read since the last call.
    std::string_view take_read() {
        const size_t end = bytes_.size() - front_.left();
        const size_t begin = std::exchange(taken_, end);
        return bytes_.substr(begin, end - begin);
    }

    void read_group() {
        name();
        skip_numbers(3);  // the last delivered ID, and the number of entries read
        for (uint64_t pending = number(); pending > 0; pending--) {
            front_.take(stream_id_size + stream_time_size);
            number();  // of deliveries
        }
        tail_.bytes += take_read();

        const uint64_t count = number();
        take_read();
        std::set<std::string> names;
        for (uint64_t i = 0; i < count; i++) {
            names.insert(name());
            front_.take(2 * stream_time_size);
            ids();
        }
        const std::string_view consumers = take_read();
        const std::string_view released = type_ == rdb_type::releasing_stream ? ids() : "";
        take_read();

        rdb::append_length(tail_.bytes, released.empty() ? count : count + 1);
        tail_.bytes += consumers;
        if (!released.empty()) add_owner_of(released, names);
    }

    void add_owner_of(std::string_view released, const std::set<std::string>& names) {
        constexpr uint64_t never_active = UINT64_MAX;
        std::string owner(released_entries_consumer);
        while (names.contains(owner)) owner += '+';
        rdb::append_string(tail_.bytes, owner);
        rdb::append_little_endian(tail_.bytes, static_cast<uint64_t>(now_ms_));
        rdb::append_little_endian(tail_.bytes, never_active);
        rdb::append_length(tail_.bytes, released.size() / stream_id_size);
        tail_.bytes += released;
        tail_.released_entries += released.size() / stream_id_size;
    }

    void read_producer() {
        name();
        for (uint64_t entries = number(); entries > 0; entries--) {
            name();
            skip_numbers(2);  // the ID of the stream's entry
            tail_.idempotent_ids++;
        }
    }

    std::string_view bytes_;
    rdb::Front front_;
    uint8_t type_;
    int64_t now_ms_;
    size_t taken_ = 0;
    StreamTail tail_;
};

}  // namespace

void StreamConverter::feed(std::string_view bytes) {
    while (is_in_entries() && !bytes.empty()) {
        const size_t skipped = std::min<uint64_t>(to_skip_, bytes.size());
        to_skip_ -= skipped;
        unchanged_ += skipped;
        bytes.remove_prefix(skipped > 0 ? skipped : read_head(bytes));
    }
    held_ += bytes;
}

// Reads the number of nodes, or the head of a node's ID or listpack. Returns how many of the bytes it has used.
size_t StreamConverter::read_head(std::string_view bytes) {
    constexpr size_t longest_head = 19;
    const size_t earlier = held_.size();
    held_ += bytes.substr(0, longest_head);
    rdb::Front front(held_);
    try {
        if (strings_left_) {
            const std::optional<uint64_t> size = front.string_head();
            is_valid_ = size.has_value();
            to_skip_ = size.value_or(0);
            --*strings_left_;
        } else {
            const auto nodes = front.length();
            is_valid_ = nodes && !nodes->coded && nodes->value <= UINT64_MAX / 2;
            strings_left_ = is_valid_ ? 2 * nodes->value : 0;
        }
    } catch (const rdb::Short&) {
        return held_.size() - earlier;
    }
    const size_t head = held_.size() - front.left();
    unchanged_ += head;
    held_.clear();
    return head - earlier;
}

Result<StreamTail> StreamConverter::finish(int64_t now_ms) const {
    const auto invalid = [] { return fail(ErrorCode::protocol, "a stream in the RDB is invalid"); };
    if (!is_valid_ || is_in_entries()) return invalid();
    try {
        return StreamTailReader(held_, type_, now_ms).read();
    } catch (const rdb::Short&) {
        return invalid();
    }
}

}  // namespace redisctl::redis
