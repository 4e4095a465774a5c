// A pre-check of a command: the observed value and its limit. Plain data, shared by the dry run, the JSON output, the
// journal and a refusal.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl::changes {

enum class Verdict { ok, warn, block, unknown };
inline constexpr std::array<std::string_view, 4> verdict_names{"ok", "warn", "block", "unknown"};
inline std::string_view verdict_name(Verdict verdict) {
    return verdict_names.at(static_cast<size_t>(verdict));
}

// ok or block; unknown for nullopt.
inline Verdict verdict_if(std::optional<bool> good) {
    return !good ? Verdict::unknown : *good ? Verdict::ok : Verdict::block;
}

struct Check {
    std::string name;  // stable, and what --override takes: "target-link", "backlog" …
    Verdict verdict = Verdict::unknown;
    std::string node = {};     // empty if the check is not about one node
    std::string value = {};    // as found: "up", "3.2MiB", "unknown: NOPERM on CONFIG"
    std::string limit = {};    // what it must be: "up", "at most 1MiB"
    std::string hint = {};     // what to do if the check fails; may be empty
    bool overridable = false;  // --override NAME turns block and unknown into warn
    bool overridden = false;
    bool is_unread = false;  // its fact is unknown, also if it only warns; not stored

    bool is_ok() const { return verdict == Verdict::ok; }
    bool has_failed() const { return verdict == Verdict::block; }
};

// True for block and unknown: a planned switch must not proceed on a fact that cannot be read.
inline bool refuses(const Check& check) {
    return check.verdict == Verdict::block || check.verdict == Verdict::unknown;
}

}  // namespace redisctl::changes
