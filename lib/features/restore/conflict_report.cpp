#include "restore/conflict_report.h"

#include "base/json_values.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <span>
#include <utility>

namespace redisctl {

namespace {

std::span<const KeyConflict> shown_conflicts(const KeyConflicts& conflicts) {
    constexpr size_t most_shown = 20;
    return std::span(conflicts.largest).first(std::min(most_shown, conflicts.largest.size()));
}

Json conflict_side_json(const KeyConflict::Side& side) {
    return {{"type", text_or_null(side.type)}, {"length", value_or_null(side.length)}};
}

std::string conflict_side_text(const KeyConflict::Side& side) {
    if (side.type.empty()) return "unknown";
    if (side.type == "none") return "deleted";
    if (!side.length) return printable(side.type);
    const char* unit = side.type == "string" ? "byte" : "element";
    return fmt::format("{} of {}", printable(side.type), counted(static_cast<int64_t>(*side.length), unit));
}

// Such as order:17. A deleted counter starts over, so the same name can mean two records.
bool may_be_reissued(const KeyConflict& conflict) {
    const size_t colon = conflict.name.rfind(':');
    const bool ends_with_id = colon != std::string::npos && parse_int(conflict.name.substr(colon + 1)).has_value();
    return ends_with_id && conflict.live.type != "none";
}

// A byte that cannot be pasted becomes a wildcard.
std::string pattern_for_key(std::string_view name) {
    constexpr std::string_view special = "*?[]\\";
    const bool is_text = printable(name) == name;
    std::string pattern;
    if (name.starts_with('-')) pattern += '\\';
    for (const char byte : name) {
        if (special.find(byte) != std::string_view::npos) pattern += '\\';
        const bool can_be_pasted = is_text || (byte >= ' ' && byte <= '~');
        pattern += can_be_pasted ? byte : '?';
    }
    return pattern.empty() ? "*" : pattern;
}

}  // namespace

Json conflicts_json(const KeyConflicts& conflicts) {
    Json keys = Json::array();
    for (const KeyConflict& conflict : conflicts.largest)
        keys.push_back({{"key", bytes_json(conflicts.prefix + conflict.name)},
                        {"database", conflict.database},
                        {"backup", conflict_side_json(conflict.backup)},
                        {"live", conflict_side_json(conflict.live)},
                        {"differs", conflict.is_certain ? Json(true) : Json(nullptr)}});
    return {{"count", conflicts.count}, {"keys", std::move(keys)}};
}

std::vector<std::string> conflict_lines(const KeyConflicts& conflicts) {
    std::vector<std::string> lines;
    for (const KeyConflict& conflict : shown_conflicts(conflicts)) {
        const char* verb = conflict.is_certain ? "differs" : "may differ";
        lines.push_back(fmt::format("{} {}: {} in the backup, {} now",
                                    key_text(conflicts.prefix + conflict.name, conflict.database), verb,
                                    conflict_side_text(conflict.backup), conflict_side_text(conflict.live)));
    }
    if (conflicts.count > lines.size())
        lines.push_back(fmt::format("and {} more, which --dry-run --json -v lists", conflicts.count - lines.size()));
    const auto numbered = std::ranges::find_if(conflicts.largest, may_be_reissued);
    if (conflicts.prefix.empty() && numbered != conflicts.largest.end())
        lines.push_back(
            fmt::format("if a deleted counter has issued IDs again, keys such as {} are other records than "
                        "in the backup: do not merge them",
                        key_text(numbered->name, numbered->database)));
    return lines;
}

KeySelection selection_of_conflicts(const KeyConflicts& conflicts) {
    KeySelection selection{.prefix = conflicts.prefix.empty() ? suggested_prefix : conflicts.prefix + "2:"};
    std::set<uint64_t> databases;
    for (const KeyConflict& conflict : shown_conflicts(conflicts)) {
        selection.patterns.push_back(pattern_for_key(conflict.name));
        databases.insert(conflict.database);
    }
    if (databases.size() == 1) selection.database = static_cast<int64_t>(*databases.begin());
    return selection;
}

}  // namespace redisctl
