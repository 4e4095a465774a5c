// A pre-check of a command: the observed value and its limit. Plain data, shared by the dry run, the JSON output, the
// journal and a refusal.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::changes {

enum class Verdict { ok, warn, block, unknown };
std::string_view verdict_name(Verdict verdict);  // "ok", "warn", "block", "unknown"

// ok or block; unknown for nullopt.
Verdict verdict_if(std::optional<bool> good);

struct Check {
    std::string name;  // stable, and what --override takes: "target-link", "backlog" …
    Verdict verdict = Verdict::unknown;
    std::string node = {};     // empty if the check is not about one node
    std::string value = {};    // as found: "up", "3.2MiB", "unknown: NOPERM on CONFIG"
    std::string limit = {};    // what it must be: "up", "at most 1MiB"
    std::string hint = {};     // what to do if the check fails; may be empty
    bool overridable = false;  // --override NAME turns block and unknown into warn
    bool overridden = false;

    bool is_ok() const { return verdict == Verdict::ok; }
    bool has_failed() const { return verdict == Verdict::block; }
};

// True for block and unknown: a planned switch must not proceed on a fact that cannot be read.
bool refuses(const Check& check);

}  // namespace redisctl::changes
