// While a restore writes, the master has the key redisctl:restore, so that every machine can see that the data is
// incomplete, also after a restart or a failover. The key is alone in a database that neither the instance nor the
// backup uses: it stays out of the user's data, and INFO shows whether it is worth asking for.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "redis/codec.h"
#include "redis/node_view.h"
#include "session/context.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct RestoreRecord {
    uint64_t database = 0;
    std::string operation, command, backup;
};

// Sends nothing unless `view` shows a database, other than 0, with a single key that never expires.
std::optional<RestoreRecord> read_restore_record(Context& context, const fleet::Node& node,
                                                 const redis::NodeView& view);

struct RecordedRestore {
    RestoreRecord record;
    const fleet::Node* master;
    bool is_running;  // it has used its connections in the last seconds
};
std::optional<RecordedRestore> find_recorded_restore(Context& context, const InstanceState& state);

// SELECT and SET, for a connection of their own to a master that has this database.
std::vector<redis::Request> restore_record_requests(const RestoreRecord& record);

// Errors of both: those of the connection; an error reply.
Result<void> store_restore_record(Context& context, const fleet::Node& master, const RestoreRecord& record);
Result<void> remove_restore_record(Context& context, const fleet::Node& master, uint64_t database);

}  // namespace redisctl
