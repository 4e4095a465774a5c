// What a node sends of its data, written down and checked on the way.
#pragma once

#include "backup_store/backup_source.h"
#include "backup_store/manifest.h"
#include "base/result.h"
#include "fleet/snapshot.h"
#include "redis/rdb_facts.h"
#include "session/context.h"
#include "storage/file.h"

#include <string>

namespace redisctl {

// Errors: those of the connection, and of INFO.
Result<redis::NodeView> ask_node_view(Context& context, const fleet::Node& node);

// A master pays more than a replica, which is said.
void note_of_source(Context& context, const InstanceState& state, const BackupSource& source);

// Records what is known before the transfer: the node and, if it reports them, its key counts and the size of its data.
void measure_data(Context& context, const BackupSource& source, backup::Manifest& manifest);

// Records the node as it is when the transfer begins. Errors: conflict (ROLE_CHANGED).
Result<void> record_source(const BackupSource& source, const redis::NodeView& view, backup::Manifest& manifest);

// Writes the RDB and finishes the file; the manifest knows all of it but the file's name. Errors: those of
// fleet::Snapshot; conflict (ROLE_CHANGED); protocol: it is broken; io.
Result<redis::RdbFacts> receive_rdb(Context& context, const BackupSource& source, fleet::Snapshot& snapshot,
                                    fleet::SnapshotOf what, storage::FileWriter& file, backup::Manifest& manifest);

// Finishes the file, and records what it contains. `begin`: when the transfer started. Errors: io.
Result<void> finish_rdb(const redis::RdbFacts& facts, TimePoint begin, storage::FileWriter& file,
                        backup::Manifest& manifest);

// A line that broke says nothing about why: the node itself may. Empty where it was not the line, and after Ctrl-C.
std::string what_became_of(Context& context, const Error& error, const BackupSource& source);
// The error of an RDB that did not come, with that.
Error explained(Context& context, Error error, const BackupSource& source);

}  // namespace redisctl
