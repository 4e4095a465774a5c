// What a VolumeSnapshot holds, as an RDB on this machine: a temporary server loads the copy, and is gone again.
#pragma once

#include "backup/find.h"
#include "backup/snapshot_note.h"
#include "base/result.h"
#include "base/time.h"
#include "fleet/node.h"
#include "restore/pod_server.h"
#include "session/context.h"

#include <memory>
#include <string>

namespace redisctl {

struct SnapshotCopy {
    std::string snapshot;             // its name
    SnapshotNote note;                // how a server finds the data in it
    std::string size, storage_class;  // of the temporary volume; no class: the cluster's default
    std::string pod, container;       // that the temporary pod is made after
};

// The program that loads it: "redis-server" or "valkey-server".
std::string program_of(const SnapshotNote& note);

// A server that will load the copy when it is started.
std::unique_ptr<TemporaryServer> server_for_snapshot(Context& context, const fleet::Instance& instance,
                                                     const SnapshotCopy& copy, const std::string& operation);

// Writes the running server's data and a manifest to `folder`. Errors: those of receive_rdb; refused (EMPTY_COPY), if
// it holds no key although some were there.
Result<backup::Named> fetch_snapshot(Context& context, const fleet::Instance& instance, const SnapshotCopy& copy,
                                     TemporaryServer& server, const std::string& folder);

}  // namespace redisctl
