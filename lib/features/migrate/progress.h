// The progress of a migration: the state of both instances, and the next commands.
#pragma once

#include "base/finding.h"
#include "base/result.h"
#include "migrate/sides.h"
#include "observe/roles.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

struct SideState {
    std::string node, server, version;
    std::optional<int64_t> keys;
    // Connected applications, as "10.0.0.7:51234 (orders)", excluding servers, Sentinels and redisctl. nullopt:
    // unknown.
    std::optional<std::vector<std::string>> clients;
};

struct NextLine {
    std::string line, why;  // a command, and a remark such as "closes the way back"
};
struct Progress {
    Sides sides;
    SideState source, target;
    // These describe the side that replicates from the other; empty if neither does.
    std::string follower;
    bool link_up = false, copying = false;
    bool let_go = false;  // the migration is finished, and the source still read-only
    std::optional<int64_t> behind_bytes, refused_commands;
    std::vector<Finding> findings;
    std::vector<NextLine> next;

    std::string sentence() const;  // "new:6379 follows old:6379, 0B behind"
};

struct ProgressLook {
    Observation observation;
    Progress progress;
};
// Errors: usage; those of the observation, and of sides_of().
Result<ProgressLook> look_at_progress(Context& context, const fleet::OtherSystem& target);

}  // namespace redisctl::migrate
