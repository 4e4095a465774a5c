#include "redis/rdb_version.h"

#include "base/text.h"
#include "redis/rdb_types.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace redisctl::redis {

namespace {

using Minor = std::pair<int64_t, int64_t>;

struct Formats {
    Minor since, until;  // both included
    int format;
};
constexpr std::array<Formats, 10> redis_formats{{{{3, 2}, {3, 2}, 7},
                                                 {{4, 0}, {4, 0}, 8},
                                                 {{5, 0}, {6, 2}, 9},
                                                 {{7, 0}, {7, 0}, 10},
                                                 {{7, 2}, {7, 2}, 11},
                                                 {{7, 4}, {8, 4}, 12},
                                                 {{8, 6}, {8, 6}, 13},
                                                 {{8, 8}, {8, 8}, 14},
                                                 {{8, 10}, {8, 10}, 15},
                                                 {{8, 12}, {8, 12}, 17}}};
constexpr std::array<Formats, 3> valkey_formats{{{{7, 2}, {8, 1}, 11}, {{9, 0}, {9, 1}, 80}, {{9, 2}, {9, 2}, 81}}};

// Valkey keeps away from the numbers that Redis took after the two parted, and Redis knows none so high.
constexpr int first_foreign = 12, last_foreign = first_valkey_format - 1;

std::optional<Minor> minor_of(std::string_view version) {
    const auto parts = split(version, '.');
    if (parts.size() < 2) return std::nullopt;
    const auto major = parse_int(parts[0]), minor = parse_int(parts[1]);
    if (!major || !minor) return std::nullopt;
    return Minor{*major, *minor};
}

// The last row that does not begin after the release; nullptr if there is none.
const Formats* latest_formats(const Release& release) {
    const auto minor = minor_of(release.version);
    if (!minor) return nullptr;
    std::span<const Formats> rows = redis_formats;
    if (release.server == "valkey") rows = valkey_formats;
    const auto later = std::ranges::upper_bound(rows, *minor, {}, &Formats::since);
    return later == rows.begin() ? nullptr : &*(later - 1);
}

}  // namespace

std::optional<int> rdb_version_of(const Release& release) {
    const Formats* latest = latest_formats(release);
    if (latest == nullptr || minor_of(release.version) > latest->until) return std::nullopt;
    return latest->format;
}

int oldest_format_with(uint8_t type, int format) {
    // The last type of each format, from 9 on.
    constexpr std::array<uint8_t, 6> last_types{15, 19, last_common_type, 25, 26, 28};
    if (type == rdb_type::valkey_expiring_hash && format > last_foreign) return first_valkey_format;
    const auto* found = std::ranges::lower_bound(last_types, type);
    if (found == last_types.end() || (type > last_common_type && format > last_foreign)) return format;
    return std::min(format, 9 + static_cast<int>(found - last_types.begin()));
}

bool only_number_differs(const Release& reader, const Release& writer) {
    // Also a release that is not known here: the translation stops at anything in its RDB that is new.
    return reader.server == "valkey" && writer.server != "valkey" && minor_of(writer.version) >= Minor{7, 4};
}

bool is_same_or_later(const Release& release, const Release& than) {
    const auto own = minor_of(release.version), other = minor_of(than.version);
    return release.server == than.server && own && other && *own >= *other;
}

std::optional<bool> can_load(const Release& reader, const Release& writer) {
    if (is_same_or_later(reader, writer)) return true;
    const Formats* reads = latest_formats(reader);
    const std::optional<int> writes = rdb_version_of(writer);
    if (reads == nullptr || !writes) return std::nullopt;
    const bool is_foreign = reader.server == "valkey" && *writes >= first_foreign && *writes <= last_foreign;
    if (!is_foreign && *writes <= reads->format) return true;
    // A later release may have learned the format.
    return rdb_version_of(reader) ? std::optional(false) : std::nullopt;
}

}  // namespace redisctl::redis
