// An instance's data and what was written since, as the files of an AOF of Redis 7.0 and later: the RDB as its base,
// the commands behind it, and the list of both (redis src/aof.c, "AOF manifest").
#pragma once

#include "backup_store/backup_source.h"
#include "backup_store/backup_writer.h"
#include "base/result.h"
#include "fleet/replication_client.h"
#include "model/instance_state.h"
#include "redis/rdb_facts.h"
#include "session/context.h"

#include <cstdint>
#include <optional>

namespace redisctl {

// From the notes of an RDB: the database that the commands after it use until their first SELECT.
uint64_t stream_database(const redis::RdbFacts& base);

// Up to what the master had written when the RDB was complete. With an error as its
// value the files are whole and end too early, and that is why. Errors: as of add_rdb, and nothing is left behind.
Result<std::optional<Error>> add_aof(Context& context, const InstanceState& state, const BackupSource& source,
                                     const fleet::Waiting& waiting, backup::BackupWriter& into);

}  // namespace redisctl
