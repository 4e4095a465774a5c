#include "redis/crc64.h"

#include <array>
#include <bit>
#include <cstddef>
#include <cstring>

#ifdef __x86_64__
#include <wmmintrin.h>
#endif

namespace redisctl::redis {

namespace {

using Table = std::array<std::array<uint64_t, 256>, 8>;

constexpr uint64_t through(const Table& table, uint64_t crc) {
    return table[7][crc & 0xff] ^ table[6][crc >> 8 & 0xff] ^ table[5][crc >> 16 & 0xff] ^ table[4][crc >> 24 & 0xff] ^
           table[3][crc >> 32 & 0xff] ^ table[2][crc >> 40 & 0xff] ^ table[1][crc >> 48 & 0xff] ^ table[0][crc >> 56];
}

// Modulo the polynomial. The highest bit is the coefficient of x^0.
constexpr uint64_t times_x(uint64_t value) {
    constexpr uint64_t reflected_polynomial = 0x95ac9329ac4bc9b5;
    return value & 1 ? value >> 1 ^ reflected_polynomial : value >> 1;
}

// Slicing-by-8: table k holds the contribution of a byte that is followed by k more bytes.
constexpr Table make_table() {
    Table table{};
    for (uint64_t byte = 0; byte < 256; byte++) {
        uint64_t crc = byte;
        for (int bit = 0; bit < 8; bit++) crc = times_x(crc);
        table[0][byte] = crc;
    }
    for (size_t k = 1; k < 8; k++)
        for (size_t byte = 0; byte < 256; byte++)
            table[k][byte] = table[0][table[k - 1][byte] & 0xff] ^ table[k - 1][byte] >> 8;
    return table;
}

constexpr Table table = make_table();

// Each step depends on the previous one, so four lanes are computed in parallel, which is three times as fast. A CRC is
// linear: crc(A + B) is crc(A), advanced over len(B) zero bytes, XOR crc(B).
constexpr size_t lanes = 4;
constexpr size_t lane_size = 2048;

// The table that advances a CRC over lane_size zero bytes, built for each bit by repeated doubling.
constexpr Table make_lane_of_zeros() {
    std::array<uint64_t, 64> bits{};
    for (size_t bit = 0; bit < 64; bit++) bits[bit] = through(table, uint64_t{1} << bit);
    for (size_t size = 8; size < lane_size; size *= 2) {
        const std::array<uint64_t, 64> half = bits;
        for (uint64_t& whole : bits) {
            const uint64_t behind_half = whole;
            whole = 0;
            for (size_t bit = 0; bit < 64; bit++)
                if (behind_half >> bit & 1) whole ^= half[bit];
        }
    }
    Table zeros{};
    for (size_t bit = 0; bit < 64; bit++)
        for (size_t byte = 0; byte < 256; byte++)
            if (byte >> bit % 8 & 1) zeros[7 - bit / 8][byte] ^= bits[bit];
    return zeros;
}

constexpr Table lane_of_zeros = make_lane_of_zeros();

uint64_t word(const char* at) {
    uint64_t value = 0;
    std::memcpy(&value, at, sizeof value);
    return std::endian::native == std::endian::little ? value : __builtin_bswap64(value);
}

#ifdef __x86_64__

constexpr size_t fold_block = sizeof(__m128i), fold_round = 4 * fold_block;

constexpr int64_t power_of_x(size_t exponent) {
    uint64_t power = uint64_t{1} << 63;
    for (size_t i = 0; i < exponent; i++) power = times_x(power);
    return static_cast<int64_t>(power);
}

// Merges `block` into `later`, which begins `Distance` bytes after it, without changing the CRC of the whole.
template <size_t Distance>
[[gnu::target("pclmul")]] __m128i fold_into(__m128i block, __m128i later) {
    // The product of two reflected numbers has one factor x too many.
    constexpr __m128i factors{power_of_x(8 * Distance + 63), power_of_x(8 * Distance - 1)};
    return _mm_clmulepi64_si128(block, factors, 0x00) ^ _mm_clmulepi64_si128(block, factors, 0x11) ^ later;
}

// Uses carry-less multiplication, on four independent blocks at a time. Needs at least `fold_round` bytes.
[[gnu::target("pclmul")]] uint64_t folded_crc64(uint64_t crc, std::string_view bytes) {
    const auto next = [&] {
        __m128i block{};
        std::memcpy(&block, bytes.data(), fold_block);
        bytes.remove_prefix(fold_block);
        return block;
    };
    __m128i a = next(), b = next(), c = next(), d = next();
    a ^= _mm_cvtsi64_si128(static_cast<int64_t>(crc));
    while (bytes.size() >= fold_round) {
        a = fold_into<fold_round>(a, next());
        b = fold_into<fold_round>(b, next());
        c = fold_into<fold_round>(c, next());
        d = fold_into<fold_round>(d, next());
    }
    a = fold_into<fold_block>(a, b);
    a = fold_into<fold_block>(a, c);
    a = fold_into<fold_block>(a, d);
    crc = through(table, static_cast<uint64_t>(a[0]));
    crc = through(table, crc ^ static_cast<uint64_t>(a[1]));
    return portable_crc64(crc, bytes);
}

#endif

}  // namespace

uint64_t crc64(uint64_t crc, std::string_view bytes) {
#ifdef __x86_64__
    if (bytes.size() >= fold_round && __builtin_cpu_supports("pclmul")) return folded_crc64(crc, bytes);
#endif
    return portable_crc64(crc, bytes);
}

uint64_t portable_crc64(uint64_t crc, std::string_view bytes) {
    for (; bytes.size() >= lanes * lane_size; bytes.remove_prefix(lanes * lane_size)) {
        std::array<uint64_t, lanes> sums{crc};
        for (size_t i = 0; i < lane_size; i += 8)
            for (size_t lane = 0; lane < lanes; lane++)
                sums[lane] = through(table, sums[lane] ^ word(bytes.data() + lane * lane_size + i));
        crc = sums[0];
        for (size_t lane = 1; lane < lanes; lane++) crc = through(lane_of_zeros, crc) ^ sums[lane];
    }
    for (; bytes.size() >= 8; bytes.remove_prefix(8)) crc = through(table, crc ^ word(&bytes.front()));
    for (const char byte : bytes) crc = table[0][(crc ^ static_cast<unsigned char>(byte)) & 0xff] ^ crc >> 8;
    return crc;
}

}  // namespace redisctl::redis
