// All keys of one database, or of all, deleted on the master; its replicas follow.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "observe/roles.h"
#include "redis/info_fields.h"
#include "redis/node_view.h"
#include "redis/value.h"
#include "runner/task.h"
#include "session/context.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct FlushedNode {
    // A node's key counts and replication offset.
    struct Holds {
        std::map<std::string, int64_t> keys;  // by database
        std::optional<int64_t> offset;        // a master's own, of a replica what it has applied
        std::optional<bool> link_up;
        std::optional<int64_t> clients;
        redis::InfoFields info;
    };
    const fleet::Node* node;
    redis::Role role;
    Result<Holds> before, after = Result<Holds>(Holds{});
    std::optional<bool> followed = {};  // of a replica: it has applied the flush; nullopt: unknown

    // A replica whose link was down before the flush, and still is. It gets the flush when it reconnects.
    bool stays_disconnected() const { return before && after && before->link_up == false && after->link_up == false; }
};

struct FlushPlan {
    Observation seen;
    std::vector<FlushedNode> nodes;   // the master first
    std::optional<int64_t> database;  // nullopt: all
    redis::Request command;           // UNLINK where the flush command is disabled
    bool is_flushed = false;

    const InstanceState& state() const { return seen.state(); }
    // The keys that it deletes, by database.
    std::map<std::string, int64_t> hit() const;
};

// Errors: refused, where there is no master (NO_MASTER), --node names another node (NOT_MASTER), or the master knows
// neither the command nor SCAN and UNLINK (COMMAND_DISABLED); those of the observation and of the master.
Result<FlushPlan> plan_flush(Context& context, std::optional<int64_t> database);

// `unknown` is set if the connection broke, so that nobody knows whether the keys were deleted. All arguments must
// outlive the tasks.
std::vector<changes::Task> flush_tasks(Context& context, FlushPlan& plan, std::optional<Error>& unknown);

}  // namespace redisctl
