// Describes a serialized value independently of its encoding, so that a backup can be compared with a DUMP. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace redisctl {

// The reply of TYPE for a value of this RDB type; "other" for modules and unknown types.
std::string_view value_type_name(uint8_t type);

struct ValueSummary {
    std::optional<uint64_t> length;  // bytes of a string, or elements; nullopt: unknown
    std::optional<uint64_t> digest;  // of the content, without expiry times; nullopt: it was not decoded
};

// `bytes` follow the type, in an RDB or a DUMP.
ValueSummary summarize_value(uint8_t type, std::string_view bytes);

}  // namespace redisctl
