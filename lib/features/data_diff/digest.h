// 64-bit digests of logical values. They detect accidental differences, and are not cryptographic. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace redisctl::data_diff {

// Appends one element to a sequence: order and element boundaries matter. For an unordered collection, add up the
// digests of its members.
uint64_t chain(uint64_t digest, std::string_view element);
uint64_t chain(uint64_t digest, uint64_t number);

// The bits of a sorted set's score. Redis 7.0 prints 0.1 as 0.10000000000000001, later versions as 0.1.
uint64_t score_bits(std::string_view text);

// The digest of a HyperLogLog's registers; nullopt for any other string. Equal HyperLogLogs can differ in their bytes:
// they are sparse or dense, and PFCOUNT on a replica updates the cached count there only (redis src/hyperloglog.c).
std::optional<uint64_t> hyperloglog_digest(std::string_view bytes);

}  // namespace redisctl::data_diff
