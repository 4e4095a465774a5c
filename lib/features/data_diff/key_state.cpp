#include "data_diff/key_state.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <cstdlib>

namespace redisctl::data_diff {

namespace {

bool has_same_field_expiry(const KeyState& source, const KeyState& target, int64_t tolerance_ms) {
    if (source.field_expiry == target.field_expiry) return true;
    if (!source.field_times || !target.field_times) return false;
    return std::ranges::equal(*source.field_times, *target.field_times, [&](const auto& one, const auto& other) {
        return one.first == other.first && std::abs(one.second - other.second) <= tolerance_ms;
    });
}

}  // namespace

std::string_view verdict_name(Verdict verdict) {
    static constexpr std::array<std::string_view, 9> names{"equal",  "missing", "extra",    "type",       "value",
                                                           "expiry", "flags",   "changing", "unsupported"};
    return names.at(static_cast<size_t>(verdict));
}

Verdict compare(const KeyState& source, const KeyState& target, const Tolerance& tolerance) {
    const auto is_due = [&](const std::optional<int64_t>& time) { return time && *time <= tolerance.horizon; };
    if (source.torn || target.torn) return Verdict::changing;
    if (source.exists() != target.exists() && is_due(source.exists() ? source.expires_at : target.expires_at))
        return Verdict::equal;

    const bool same_value = source.type == target.type && source.value == target.value;
    const bool same_fields = has_same_field_expiry(source, target, tolerance.expiry_ms);
    // Each node hides an expired field by its own clock, without any replicated command.
    if ((!same_value || !same_fields) && (is_due(source.first_field_expiry) || is_due(target.first_field_expiry)))
        return Verdict::changing;

    if (source.exists() != target.exists()) return source.exists() ? Verdict::missing : Verdict::extra;
    if (source.type != target.type) return Verdict::type;
    if (!same_value) return Verdict::value;
    if (!same_fields || source.expires_at.has_value() != target.expires_at.has_value() ||
        (source.expires_at && std::abs(*source.expires_at - *target.expires_at) > tolerance.expiry_ms))
        return Verdict::expiry;
    if (source.has_unread_part || target.has_unread_part) return Verdict::unsupported;
    if (source.flags != target.flags) return Verdict::flags;
    const bool is_fully_compared = !source.opaque && source.unknown_encoding == target.unknown_encoding;
    return is_fully_compared ? Verdict::equal : Verdict::unsupported;
}

std::string describe(const KeyState& state) {
    if (!state.exists()) return {};
    std::string text = state.type;
    if (!state.opaque && !state.torn) text += ", " + counted(state.length, state.type == "string" ? "byte" : "element");
    if (state.expires_at) text += ", expires " + rfc3339(*state.expires_at / 1000);
    if (state.first_field_expiry) {
        text += state.type == "set" ? ", first member expires " : ", first field expires ";
        text += rfc3339(*state.first_field_expiry / 1000);
    }
    if (!state.flags.empty()) text += ", " + printable(state.flags);
    if (state.unknown_encoding) text += ", in an unknown encoding";
    if (state.has_unread_part) text += ", BLESS GET or DUMP is refused";
    return text;
}

}  // namespace redisctl::data_diff
