// Writes the pieces that rdb_front.h reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace redisctl::redis::rdb {

inline void append_little_endian(std::string& out, uint64_t number) {
    for (int shift = 0; shift < 64; shift += 8) out += static_cast<char>(number >> shift);
}

// Always nine bytes, so that it can be overwritten when the number is known.
inline void append_long_length(std::string& out, uint64_t length) {
    out += '\x81';
    for (int shift = 56; shift >= 0; shift -= 8) out += static_cast<char>(length >> shift);
}

// The shortest form, as a server writes it.
inline void append_length(std::string& out, uint64_t length) {
    if (length > UINT32_MAX) return append_long_length(out, length);
    if (length < 1U << 6U) {
        out += static_cast<char>(length);
    } else if (length < 1U << 14U) {
        out += static_cast<char>(0x40U | length >> 8U);
        out += static_cast<char>(length);
    } else {
        out += '\x80';
        for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(length >> shift);
    }
}

inline void append_string(std::string& out, std::string_view text) {
    append_length(out, text.size());
    out += text;
}

}  // namespace redisctl::redis::rdb
