#include "redis/rdb_elements.h"

#include "base/text.h"
#include "redis/packed_list.h"
#include "redis/rdb_types.h"

#include <fmt/format.h>

#include <bit>

namespace redisctl::redis {

namespace {

// Their layouts are in rdb_shape.cpp.
namespace collection_type {
constexpr uint8_t list = 1, set = 2, text_zset = 3, hash = 4, zset = 5, ziplists = 14, listpacks = 18;
}  // namespace collection_type

std::unexpected<Error> invalid_collection() {
    return fail(ErrorCode::protocol, "a collection in the RDB is invalid");
}

std::string take_score(rdb::Front& front, uint8_t type) {
    // The shortest text that parses to the same number.
    if (type == collection_type::zset) return fmt::to_string(std::bit_cast<double>(rdb::little_endian(front.take(8))));
    const uint8_t length = front.byte();
    if (length == 255) return "-inf";
    if (length == 254) return "inf";
    return std::string(front.take(length));
}

}  // namespace

std::optional<CollectionCommands> collection_commands(uint8_t type) {
    switch (type) {
        case collection_type::list:
        case collection_type::ziplists:
        case collection_type::listpacks:
            return CollectionCommands{"RPUSH", "LLEN"};
        case collection_type::set:
            return CollectionCommands{"SADD", "SCARD"};
        case collection_type::text_zset:
        case collection_type::zset:
            return CollectionCommands{"ZADD", "ZCARD"};
        case collection_type::hash:
        case rdb_type::valkey_expiring_hash:
        case rdb_type::expiring_hash:
            return CollectionCommands{"HSET", "HLEN"};
        default:
            return std::nullopt;
    }
}

// The pieces are often single bytes, and each drain ends with an exception.
Result<void> ElementReader::feed(std::string_view bytes) {
    constexpr size_t drain_every = 64u << 10;
    unread_ += bytes;
    fed_since_drain_ += bytes.size();
    return fed_since_drain_ < drain_every ? Result<void>{} : drain();
}

Result<void> ElementReader::finish() {
    TRY(drain());
    if (entries_left_ != uint64_t{0} || !unread_.empty()) return invalid_collection();
    return {};
}

Result<void> ElementReader::drain() {
    fed_since_drain_ = 0;
    rdb::Front front(unread_);
    size_t left = front.left();
    while (entries_left_ != uint64_t{0}) {
        try {
            if (entries_left_) {
                TRY(read_entry(front));
                --*entries_left_;
            } else {
                TRY(read_header(front));
            }
        } catch (const rdb::Short&) {
            break;
        }
        left = front.left();
    }
    unread_.erase(0, unread_.size() - left);
    return {};
}

Result<void> ElementReader::read_header(rdb::Front& front) {
    if (type_ == rdb_type::packed_expiring_hash) {
        front.take(8);  // the first expiry
        entries_left_ = 1;
        return {};
    }
    if (type_ == rdb_type::expiring_hash) first_expiry_ = rdb::little_endian(front.take(8));
    const auto entries = front.length();
    if (!entries || entries->coded) return invalid_collection();
    entries_left_ = entries->value;
    return {};
}

Result<void> ElementReader::read_entry(rdb::Front& front) {
    if (type_ == collection_type::ziplists || type_ == collection_type::listpacks) return read_list_node(front);
    if (type_ == rdb_type::packed_expiring_hash) return read_packed_fields(front);
    const bool is_scored = type_ == collection_type::zset || type_ == collection_type::text_zset;
    if (!is_scored && type_ != collection_type::list && type_ != collection_type::set) return read_field(front);
    const std::optional<std::string> member = front.string();
    if (!member) return invalid_collection();
    if (!is_scored) return consume_({*member});
    const std::string score = take_score(front, type_);
    return consume_({score, *member});
}

Result<void> ElementReader::read_field(rdb::Front& front) {
    std::optional<int64_t> expiry;
    if (type_ == rdb_type::expiring_hash) {
        const auto relative = front.length();  // 0: none; 1: the first expiry of the hash
        if (!relative) return invalid_collection();
        if (relative->value > 0) expiry = static_cast<int64_t>(first_expiry_ + relative->value - 1);
    }
    const std::optional<std::string> field = front.string();
    const std::optional<std::string> value = front.string();
    if (!field || !value) return invalid_collection();
    if (type_ == rdb_type::valkey_expiring_hash) {
        const auto time = static_cast<int64_t>(rdb::little_endian(front.take(8)));
        if (time >= 0) expiry = time;
    }
    return consume_({*field, *value, expiry});
}

// Each field is followed by its value and its expiry, which is 0 if it has none.
Result<void> ElementReader::read_packed_fields(rdb::Front& front) {
    const auto words = unpack_listpack(front.string().value_or(""));
    if (!words || words->size() % 3 != 0) return invalid_collection();
    for (size_t i = 0; i < words->size(); i += 3) {
        const std::optional<int64_t> time = parse_int((*words)[i + 2]);
        if (!time) return invalid_collection();
        TRY(consume_({(*words)[i], (*words)[i + 1], *time == 0 ? std::nullopt : time}));
    }
    return {};
}

Result<void> ElementReader::read_list_node(rdb::Front& front) {
    constexpr uint8_t plain_node = 1;  // one large element
    const bool has_listpacks = type_ == collection_type::listpacks;
    const bool is_plain = has_listpacks && front.byte() == plain_node;
    std::optional<std::string> node = front.string();
    if (!node) return invalid_collection();
    if (is_plain) return consume_({*node});
    const auto elements = has_listpacks ? unpack_listpack(*node) : unpack_ziplist(*node);
    node.reset();
    if (!elements) return invalid_collection();
    for (const std::string& element : *elements) TRY(consume_({element}));
    return {};
}

}  // namespace redisctl::redis
