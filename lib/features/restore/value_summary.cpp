#include "restore/value_summary.h"

#include "redis/packed_list.h"
#include "redis/rdb_elements.h"
#include "redis/rdb_front.h"

#include <bit>
#include <cstdlib>
#include <functional>
#include <string>
#include <vector>

namespace redisctl {

namespace {

constexpr uint8_t intset_type = 11, first_listpack_type = 16, expiring_listpack_type = 25;
constexpr uint64_t longest_digested_string = 4u << 20;

// Only a list's order counts: that of a hash table differs between processes.
class ElementDigest {
  public:
    explicit ElementDigest(std::string_view type) : type_(type) {}

    // `attribute`: the value of a field, or the score of a member.
    void add(std::string_view element, std::string_view attribute) {
        const std::hash<std::string_view> hash;
        uint64_t salt = hash(attribute);
        if (type_ == "list") salt = length_;
        if (type_ == "zset") salt = std::bit_cast<uint64_t>(std::strtod(std::string(attribute).c_str(), nullptr));
        digest_ += hash(std::to_string(salt) + ":" + std::to_string(hash(element)));
        length_++;
    }
    ValueSummary summary() const { return {length_, digest_}; }

  private:
    std::string_view type_;
    uint64_t length_ = 0, digest_ = 0;
};

ValueSummary summarize_string(redis::rdb::Front front) {
    std::optional<uint64_t> length = front.peek_uncompressed_length();
    if (!length) length = redis::rdb::Front(front).string_head();
    if (length > longest_digested_string) return {length, {}};
    const std::optional<std::string> text = front.string();
    if (!text) return {};
    return {text->size(), std::hash<std::string>()(*text)};
}

// The length follows the nodes, each of which is an ID and a listpack.
ValueSummary summarize_stream(redis::rdb::Front front) {
    const auto nodes = front.length();
    if (!nodes) return {};
    for (uint64_t i = 0; i < 2 * nodes->value; i++) front.take(front.string_head().value_or(0));
    const auto length = front.length();
    if (!length) return {};
    return {length->value, {}};
}

ValueSummary summarize_collection(uint8_t type, std::string_view bytes) {
    constexpr size_t piece = 64u << 10;
    const std::string_view name = value_type_name(type);
    ElementDigest digest(name);
    redis::ElementReader reader(type, [&](const redis::RdbElement& element) {
        if (name == "zset")
            digest.add(element.second.value_or(""), element.first);
        else
            digest.add(element.first, element.second.value_or(""));
        return Result<void>{};
    });
    for (size_t at = 0; at < bytes.size(); at += piece)
        if (!reader.feed(bytes.substr(at, piece))) return {};
    return reader.finish() ? digest.summary() : ValueSummary{};
}

std::optional<std::vector<std::string>> unpack_intset(std::string_view bytes) {
    redis::rdb::Front front(bytes);
    const uint64_t width = redis::rdb::little_endian(front.take(4));
    if (width == 0 || width > 8) return std::nullopt;
    front.take(4);  // the number of members
    const uint64_t unused_bits = 64 - 8 * width;
    std::vector<std::string> members;
    while (front.left() > 0) {
        const auto shifted = static_cast<int64_t>(redis::rdb::little_endian(front.take(width)) << unused_bits);
        members.push_back(std::to_string(shifted >> unused_bits));
    }
    return members;
}

ValueSummary summarize_packed(uint8_t type, redis::rdb::Front front) {
    const std::string_view name = value_type_name(type);
    size_t stride = name == "hash" || name == "zset" ? 2 : 1;
    if (type == expiring_listpack_type) {
        front.take(8);  // the first expiry
        stride++;
    }
    auto* unpack = type >= first_listpack_type ? redis::unpack_listpack : redis::unpack_ziplist;
    if (type == intset_type) unpack = unpack_intset;
    const auto words = unpack(front.string().value_or(""));
    if (!words) return {};
    ElementDigest digest(name);
    for (size_t i = 0; i + stride <= words->size(); i += stride)
        digest.add((*words)[i], stride > 1 ? (*words)[i + 1] : "");
    return digest.summary();
}

}  // namespace

// redis/rdb_shape.cpp explains the numbers.
std::string_view value_type_name(uint8_t type) {
    const auto is_among = [&](auto... types) { return ((type == types) || ...); };
    if (type == 0) return "string";
    if (is_among(1, 10, 14, 18)) return "list";
    if (is_among(2, 11, 20)) return "set";
    if (is_among(3, 5, 12, 17)) return "zset";
    if (is_among(4, 13, 16, 22, 24, 25)) return "hash";
    if (is_among(15, 19, 21, 26, 27)) return "stream";
    return "other";
}

ValueSummary summarize_value(uint8_t type, std::string_view bytes) {
    const std::string_view name = value_type_name(type);
    const redis::rdb::Front front(bytes);
    try {
        if (name == "other") return {};
        if (name == "string") return summarize_string(front);
        if (name == "stream") return summarize_stream(front);
        return redis::collection_commands(type) ? summarize_collection(type, bytes) : summarize_packed(type, front);
    } catch (const redis::rdb::Short&) {
        return {};
    }
}

}  // namespace redisctl
