// How far a migration has come: both sides now, and what to type next.
#pragma once

#include "base/finding.h"
#include "base/result.h"
#include "migrate/sides.h"
#include "session/look.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct SideState {
    std::string node, server, version;
    std::optional<int64_t> keys;
    // Applications that are connected, "10.0.0.7:51234 (orders)"; servers, Sentinels and redisctl are none. nullopt: it
    // does not tell.
    std::optional<std::vector<std::string>> clients;
};

struct NextLine {
    std::string line, why;  // to paste; "closes the way back"
};
struct Progress {
    Sides sides;
    SideState source, target;
    // Of the one that follows the other, empty while neither does.
    std::string follower;
    bool link_up = false, copying = false;
    bool let_go = false;  // the migration is finished, and the source still read-only
    std::optional<int64_t> behind_bytes, refused_commands;
    std::vector<Finding> findings;
    std::vector<NextLine> next;

    std::string sentence() const;  // "new:6379 follows old:6379, 0B behind"
};

// As far as a look tells them.
failover::Facts facts_of(const Look& seen);

struct ProgressLook {
    Look look;
    Progress progress;
};
// Errors: usage; those of a look, and of sides_of().
Result<ProgressLook> look_at_progress(Context& context, const fleet::OtherSystem& target);

}  // namespace redisctl::migrate
