#include "data_diff/digest.h"

#include "redis/crc64.h"

#include <bit>
#include <cstdlib>
#include <string>

namespace redisctl::data_diff {

// The finalizer of SplitMix64. A CRC alone is linear, so sums of CRCs would cancel out too easily.
uint64_t chain(uint64_t digest, uint64_t number) {
    uint64_t mixed = std::rotl(digest, 23) + number + 0x9e3779b97f4a7c15U;
    mixed = (mixed ^ (mixed >> 30U)) * 0xbf58476d1ce4e5b9U;
    mixed = (mixed ^ (mixed >> 27U)) * 0x94d049bb133111ebU;
    return mixed ^ (mixed >> 31U);
}

uint64_t chain(uint64_t digest, std::string_view element) {
    return chain(chain(digest, element.size()), redis::crc64(0, element));
}

uint64_t score_bits(std::string_view text) {
    const double score = std::strtod(std::string(text).c_str(), nullptr);
    return score == 0 ? 0 : std::bit_cast<uint64_t>(score);  // some encodings drop the sign of -0
}

std::optional<uint64_t> hyperloglog_digest(std::string_view bytes) {
    constexpr size_t header = 16, count = 16384, bits = 6;
    if (bytes.size() <= header || !bytes.starts_with("HYLL")) return std::nullopt;
    const std::string_view body = bytes.substr(header);
    const auto at = [&](size_t i) -> unsigned { return i < body.size() ? static_cast<unsigned char>(body[i]) : 0; };
    std::string registers;
    if (bytes[4] == 0 && body.size() == count * bits / 8) {
        registers.reserve(count);
        for (size_t bit = 0; bit < count * bits; bit += bits)
            registers += static_cast<char>(((at(bit / 8) | at(bit / 8 + 1) << 8U) >> (bit % 8)) & 63U);
    } else if (bytes[4] == 1) {
        for (size_t i = 0; i < body.size() && registers.size() <= count; i++) {
            const unsigned code = at(i);
            if ((code & 0x80U) != 0)  // VAL: 1vvvvvxx
                registers.append((code & 3U) + 1, static_cast<char>(((code >> 2U) & 31U) + 1));
            else if ((code & 0x40U) != 0)  // XZERO: 01xxxxxx xxxxxxxx
                registers.append(((code & 63U) << 8U | at(++i)) + 1, '\0');
            else  // ZERO: 00xxxxxx
                registers.append(code + 1, '\0');
        }
    }
    if (registers.size() != count) return std::nullopt;
    return chain(count, registers);
}

}  // namespace redisctl::data_diff
