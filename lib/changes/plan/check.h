// A check of any command: the value that was found, and the limit that it is held against. Plain data, so that a dry
// run, the JSON output, the journal and a refusal all read the same list.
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
    std::string node = {};     // empty when it is about no single node
    std::string value = {};    // as found: "up", "3.2MiB", "unknown: NOPERM on CONFIG"
    std::string limit = {};    // what it must be: "up", "at most 1MiB"
    std::string hint = {};     // what to do when it is not ok; may be empty
    bool overridable = false;  // --override NAME turns block and unknown into warn
    bool overridden = false;

    bool is_ok() const { return verdict == Verdict::ok; }
    bool has_failed() const { return verdict == Verdict::block; }
};

// Block, or unknown and needed: the switch is refused. Unknown counts as block for a planned switch: what cannot be
// seen is no reason to go on.
bool refuses(const Check& check);

}  // namespace redisctl::changes
