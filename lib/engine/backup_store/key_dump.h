// Assembles an RDB from SCAN and DUMP, for a node that refuses PSYNC. The node is not modified.
#pragma once

#include "backup_store/backup_source.h"
#include "backup_store/manifest.h"
#include "base/result.h"
#include "fleet/replication_client.h"
#include "session/context.h"
#include "storage/file.h"

namespace redisctl {

// A replica without a link to its master refuses PSYNC, but its data does not change, so the RDB is from one instant.
bool needs_key_dump(const BackupSource& source);

// For such a replica, as receive_rdb(). Errors: those of the connection and the commands; conflict, if the replica was
// restarted or has reconnected meanwhile; io.
Result<void> dump_keys_as_rdb(Context& context, const BackupSource& source, const fleet::Waiting& waiting,
                              storage::FileWriter& file, backup::Manifest& manifest);

// The command is renamed, disabled or denied by an ACL, so another attempt would fail too.
bool is_command_unavailable(const Error& error);

// For a dry run, because PSYNC itself would make the node fork. False if the node does not say.
bool is_known_to_refuse_psync(Context& context, const fleet::Node& node);

// As dump_keys_as_rdb(), for a node whose data keeps changing. Sets Manifest::scan, and marks the RDB.
// Errors: also conflict, if the node was restarted, changed its role or lost its master meanwhile.
Result<void> scan_keys_as_rdb(Context& context, const BackupSource& source, const fleet::Waiting& waiting,
                              storage::FileWriter& file, backup::Manifest& manifest);

}  // namespace redisctl
