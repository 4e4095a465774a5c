#include "restore/value_cost.h"

#include "redis/rdb_front.h"
#include "redis/rdb_shape.h"
#include "redis/rdb_types.h"
#include "restore/value_summary.h"

#include <algorithm>

namespace redisctl {

namespace {

// Nanoseconds.
constexpr uint64_t per_plain_byte = 8, per_table_element = 2'500, per_freed_byte = 10;
constexpr uint64_t per_stream_byte = 40, per_opaque_byte = 150;

constexpr size_t decoded_from = 32u << 10;
constexpr size_t longest_string_head = 19;

Millis from_nanoseconds(uint64_t nanoseconds) {
    return Millis(static_cast<int64_t>(nanoseconds / 1'000'000));
}

uint64_t uncompressed_length(std::string_view head, uint64_t length) {
    if (head.size() < longest_string_head) return length;
    return redis::rdb::Front(head).peek_uncompressed_length().value_or(length);
}

}  // namespace

uint64_t estimate_memory(uint8_t type, const redis::RdbValueSize& size) {
    constexpr uint64_t per_key = 40, per_sorted_member = 96, per_set_member = 48, per_expiring_field = 96;
    constexpr uint64_t per_pending_entry = 128;
    uint64_t per_string = 24;
    if (const auto commands = redis::collection_commands(type)) {
        if (commands->add == "ZADD") per_string = per_sorted_member;
        if (commands->add == "SADD") per_string = per_set_member;
    }
    if (redis::is_expiring_hash(type)) per_string = per_expiring_field / 2;
    const uint64_t rounding = size.bytes / 8;  // to the allocator's size classes
    const uint64_t radix_trees = value_type_name(type) == "stream" ? 256 : 0;
    const uint64_t pending = size.stream_ids * per_pending_entry / 2;
    const uint64_t expiry_index = redis::is_expiring_hash(type) ? 128 : 0;
    return per_key + radix_trees + pending + expiry_index + size.bytes + rounding + size.strings * per_string;
}

// An entry in a second hash table, which may be doubling.
uint64_t expiry_memory(const redis::RdbKey& key) {
    return key.expires_at_ms ? 56 : 0;
}

uint64_t key_memory(const redis::RdbKey& key) {
    return key.name.size() + expiry_memory(key);
}

Millis stall_of_freeing(int64_t bytes) {
    return from_nanoseconds(static_cast<uint64_t>(bytes) * per_freed_byte);
}

void ValueMeter::begin(uint8_t type) {
    type_ = type;
    is_collection_ = redis::collection_commands(type).has_value();
    head_.clear();
    reader_.reset();
    length_ = elements_ = plain_bytes_ = largest_element_ = 0;
}

void ValueMeter::add(std::string_view bytes) {
    length_ += bytes.size();
    if (!is_collection_) {
        if (head_.size() < longest_string_head) head_ += bytes.substr(0, longest_string_head);
        return;
    }
    if (reader_) return decode(bytes);
    head_ += bytes;
    if (head_.size() < decoded_from) return;
    reader_.emplace(type_, [this](const redis::RdbElement& element) {
        const uint64_t size = element.first.size() + element.second.value_or("").size();
        elements_++;
        plain_bytes_ += size;
        largest_element_ = std::max(largest_element_, size);
        return Result<void>{};
    });
    decode(head_);
}

void ValueMeter::decode(std::string_view bytes) {
    if (!reader_->feed(bytes)) is_collection_ = false;
}

uint64_t ValueMeter::whole_nanoseconds() const {
    if (type_ == 0) return uncompressed_length(head_, length_) * per_plain_byte;
    const std::string_view shape = redis::rdb_value_shape(type_);
    if (is_collection_) {
        // The nodes of a list are taken as they are.
        const bool is_list = redis::collection_commands(type_)->add == "RPUSH";
        return std::max(length_, plain_bytes_) * per_plain_byte + (is_list ? 0 : elements_ * per_table_element);
    }
    const bool is_stream = shape.starts_with("*(ss)lll");
    return length_ * (is_stream ? per_stream_byte : per_opaque_byte);
}

ValueCost ValueMeter::finish() {
    ValueCost cost{{length_}};
    if (length_ < decoded_from) return cost;
    if (is_collection_ && !reader_->finish()) is_collection_ = false;
    reader_.reset();
    cost.whole.stall = from_nanoseconds(whole_nanoseconds());
    if (is_collection_ && cost.whole.stall > harmless_stall)
        cost.piece = CommandCost{largest_element_, from_nanoseconds(largest_element_ * per_plain_byte)};
    return cost;
}

}  // namespace redisctl
