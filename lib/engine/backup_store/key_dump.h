// Backs up a replica that has no link to its master. Such a replica refuses PSYNC, but its data does not change, so an
// RDB is assembled from SCAN and DUMP. The replica is not modified.
#pragma once

#include "backup_store/backup_source.h"
#include "backup_store/manifest.h"
#include "base/result.h"
#include "fleet/replication_client.h"
#include "session/context.h"
#include "storage/file.h"

namespace redisctl {

bool needs_key_dump(const BackupSource& source);

// As receive_rdb(). Errors: those of the connection and the commands; conflict, if the replica was restarted or has
// reconnected meanwhile; io.
Result<void> dump_keys_as_rdb(Context& context, const BackupSource& source, const fleet::Waiting& waiting,
                              storage::FileWriter& file, backup::Manifest& manifest);

}  // namespace redisctl
