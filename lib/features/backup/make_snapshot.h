// A VolumeSnapshot of the volume that holds a node's data, made after the data was brought to the disk.
#pragma once

#include "backup/snapshot_class.h"
#include "backup_store/backup_source.h"
#include "backup_store/node_disk.h"
#include "backup_store/node_volume.h"
#include "backup_store/snapshot_note.h"
#include "base/result.h"
#include "base/time.h"
#include "kube/volume_claim.h"
#include "kube/volume_snapshot.h"
#include "observe/roles.h"
#include "session/context.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct SnapshotPlan {
    std::string id;
    Observation seen;
    BackupSource source;
    NodeDisk disk;
    NodeVolume volume;
    kube::VolumeClaim claim;
    std::string driver;  // empty: unknown
    ChosenClass chosen;

    const InstanceState& state() const { return seen.state(); }
    std::string name() const;  // of the snapshot
    Hint removal() const;      // the command that deletes the snapshot
};

struct SnapshotMade {
    OnDisk on_disk;
    kube::VolumeSnapshot snapshot;  // as it was last seen
    // Why it exists but is not ready: SNAPSHOT_FAILED, NOT_READY, GONE, interrupted, or an error of the API.
    std::optional<Error> error;
    int64_t took_ms = 0;
};

// The metadata that is stored on the snapshot for a restore.
SnapshotNote note_for(const SnapshotPlan& plan, const OnDisk& on_disk);

// `node`: the node whose volume is used; empty: the most up-to-date replica. `snapshot_class`: empty selects the
// driver's. Errors: refused (NO_POD, NOT_BOUND, NOT_CSI); those of the observation, the node and the API.
Result<SnapshotPlan> plan_snapshot(Context& context, const std::vector<std::string>& node,
                                   const std::string& snapshot_class);

// `timeout`: the timeout for the save, and again for the snapshot to become ready. An error means that no snapshot was
// created.
Result<SnapshotMade> make_snapshot(Context& context, SnapshotPlan& plan, Millis timeout);

}  // namespace redisctl
