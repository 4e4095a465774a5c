#include "redis/packed_list.h"

#include "redis/rdb_front.h"

#include <array>
#include <cstdint>
#include <utility>

namespace redisctl::redis {

namespace {

std::string signed_text(uint64_t number, size_t bits) {
    const uint64_t sign = uint64_t{1} << (bits - 1);
    return std::to_string(static_cast<int64_t>((number ^ sign) - sign));
}

std::string take_packed_integer(rdb::Front& front, size_t bytes) {
    return signed_text(rdb::little_endian(front.take(bytes)), 8 * bytes);
}

std::optional<std::string> take_listpack_value(rdb::Front& front, unsigned code) {
    constexpr std::array<size_t, 4> integer_bytes{2, 3, 4, 8};
    if (code < 0x80) return std::to_string(code);
    if (code < 0xc0) return std::string(front.take(code & 0x3fU));
    if (code < 0xe0) return signed_text((code & 0x1fU) << 8U | front.byte(), 13);
    if (code < 0xf0) return std::string(front.take((code & 0x0fU) << 8U | front.byte()));
    if (code == 0xf0) return std::string(front.take(rdb::little_endian(front.take(4))));
    if (code <= 0xf4) return take_packed_integer(front, integer_bytes.at(code - 0xf1));
    return std::nullopt;
}

// An entry ends with its own length, in groups of seven bits. Servers pad some lengths with a leading zero.
std::optional<std::string> take_listpack_entry(rdb::Front& front, unsigned first) {
    const size_t before = front.left() + 1;
    std::optional<std::string> value = take_listpack_value(front, first);
    const size_t length = before - front.left();
    size_t stated = 0;
    while (stated < length) stated = stated << 7U | (front.byte() & 0x7fU);
    if (stated != length) return std::nullopt;
    return value;
}

// An entry starts with the length of the previous one.
std::optional<std::string> take_ziplist_entry(rdb::Front& front, unsigned first) {
    if (first == 0xfe) front.take(4);
    const unsigned code = front.byte();
    if (code < 0x40) return std::string(front.take(code));
    if (code < 0x80) return std::string(front.take((code & 0x3fU) << 8U | front.byte()));
    if (code == 0x80) return std::string(front.take(rdb::big_endian(front.take(4))));
    if (code == 0xfe) return take_packed_integer(front, 1);
    if (code == 0xc0) return take_packed_integer(front, 2);
    if (code == 0xf0) return take_packed_integer(front, 3);
    if (code == 0xd0) return take_packed_integer(front, 4);
    if (code == 0xe0) return take_packed_integer(front, 8);
    if (code >= 0xf1 && code <= 0xfd) return std::to_string(code - 0xf1);
    return std::nullopt;
}

using TakePackedEntry = std::optional<std::string> (*)(rdb::Front&, unsigned);

std::optional<std::vector<std::string>> unpack_entries(std::string_view bytes, size_t header, TakePackedEntry take) {
    constexpr unsigned end_of_entries = 0xff;
    std::vector<std::string> elements;
    rdb::Front front(bytes);
    try {
        front.take(header);
        for (unsigned first = front.byte(); first != end_of_entries; first = front.byte()) {
            std::optional<std::string> element = take(front, first);
            if (!element) return std::nullopt;
            elements.push_back(std::move(*element));
        }
    } catch (const rdb::Short&) {
        return std::nullopt;
    }
    if (front.left() > 0) return std::nullopt;
    return elements;
}

}  // namespace

std::optional<std::vector<std::string>> unpack_listpack(std::string_view bytes) {
    return unpack_entries(bytes, 6, take_listpack_entry);
}

std::optional<std::vector<std::string>> unpack_ziplist(std::string_view bytes) {
    return unpack_entries(bytes, 10, take_ziplist_entry);
}

}  // namespace redisctl::redis
