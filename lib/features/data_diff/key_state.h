// One key as read from one node, in a form that does not depend on the server's version or encoding. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl::data_diff {

inline constexpr size_t most_field_times = 1000;

struct KeyState {
    std::string type = "none";  // as TYPE reports it
    int64_t length = 0;         // bytes of a string, otherwise elements
    uint64_t value = 0;         // digest of the logical value
    uint64_t field_expiry = 0;  // digest of the expiry times of hash fields or set members
    // The same times by digest of the field's name, as long as there are at most `most_field_times`.
    std::optional<std::map<uint64_t, int64_t>> field_times = {};
    std::optional<int64_t> expires_at;          // Unix milliseconds, on the node's clock
    std::optional<int64_t> first_field_expiry;  // the same, for the field that expires first
    std::string flags = {};                     // as BLESS GET lists them
    // The digest of its DUMP, if that has a type which redisctl does not know, and which may hold more than was read.
    std::optional<uint64_t> unknown_encoding = {};
    bool opaque = false;           // a type whose value cannot be read, such as a module's
    bool has_unread_part = false;  // the node refuses to show its flags or its encoding
    bool torn = false;             // it visibly changed while it was read

    bool exists() const { return type != "none"; }
};

enum class Verdict {
    equal,
    missing,      // only on the source
    extra,        // only on the target
    type,         // the types differ
    value,        // the values differ
    expiry,       // the expiry of the key, of a hash field or of a set member differs
    flags,        // the BLESS flags differ
    changing,     // not compared: it kept changing
    unsupported,  // not compared: the value is opaque, or may differ in what redisctl cannot read
};
std::string_view verdict_name(Verdict verdict);
inline bool is_difference(Verdict verdict) {
    return verdict != Verdict::equal && verdict != Verdict::changing && verdict != Verdict::unsupported;
}

struct Tolerance {
    int64_t expiry_ms = 0;  // expiry times this close are equal
    int64_t horizon = 0;    // Unix milliseconds; what expires by then may already be hidden on one of the nodes
};

Verdict compare(const KeyState& source, const KeyState& target, const Tolerance& tolerance);

// "hash, 3 elements, expires 2026-01-31T12:00:00Z"; empty if the key does not exist. Never contains the value.
std::string describe(const KeyState& state);

}  // namespace redisctl::data_diff
