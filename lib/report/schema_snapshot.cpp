// The schemas of the documents about VolumeSnapshots.
#include "report/schema_pieces.h"

namespace redisctl::schema {

namespace {

using namespace pieces;

Json snapshot_item() {
    return per_instance(
        {{"snapshot", text("name of the VolumeSnapshot")},
         {"outcome", one_of({"planned", "ready", "incomplete"})},
         {"node", text("the node whose volume is copied")},
         {"role", one_of({"master", "replica"})},
         {"why", text("reason this node was chosen")},
         {"claim", text("the PersistentVolumeClaim")},
         {"volume", text("the PersistentVolume")},
         {"mountPath", text()},
         {"directory", text("path of the data in the container")},
         {"driver", text_or_null("null if the driver was unknown and the snapshot class was specified")},
         {"class", text("the VolumeSnapshotClass")},
         {"classWhy", text()},
         {"deletionPolicy", text_or_null("determines whether the copy is kept when the VolumeSnapshot is deleted")},
         {"server", text("redis or valkey")},
         {"serverVersion", text_or_null()},
         {"image", text()},
         {"replid", text_or_null("replication ID")},
         {"offset", integer_or_null("replication offset right before the snapshot")},
         {"keys", map_of(integer(), "key counts per database (such as db0)")},
         {"aof", boolean("whether the server writes an AOF and loads it at startup")},
         {"saved", text_or_null("RFC 3339; time the RDB in the snapshot was saved; null in a plan")},
         {"synced", boolean_or_null("whether all earlier writes are on the disk; null in a plan")},
         {"holds", text_or_null("a sentence describing the data that the snapshot is known to contain")},
         {"taken", text_or_null("RFC 3339; time the driver took the snapshot")},
         {"restoreSize", text_or_null("minimum size of a volume created from the snapshot, as a Kubernetes quantity")},
         {"restoreBytes", integer_or_null()},
         {"tookMs", integer_or_null("time from the creation of the snapshot until it was ready, or until the timeout")},
         {"remove", text("the command that deletes the snapshot")}});
}

Json snapshot_list_item() {
    return per_instance(
        {{"snapshot", text("name of the VolumeSnapshot")},
         {"node", text_or_null("the node whose volume was copied; if redisctl did not create the snapshot, the node "
                               "that now uses the PVC")},
         {"role", text_or_null("role of the node when the snapshot was taken; this and the following fields are null "
                               "if redisctl did not create the snapshot")},
         {"claim",
          text_or_null(
              "the PersistentVolumeClaim; null if the snapshot was created from an existing VolumeSnapshotContent")},
         {"class", text_or_null()},
         {"ready", boolean("true if a volume can be created from the snapshot")},
         {"created", text_or_null("RFC 3339")},
         {"taken", text_or_null("RFC 3339; time the driver took the snapshot")},
         {"ageSeconds", integer_or_null()},
         {"restoreSize", text_or_null("a quantity")},
         {"restoreBytes", integer_or_null()},
         {"server", text_or_null("redis or valkey")},
         {"serverVersion", text_or_null()},
         {"replid", text_or_null()},
         {"offset", integer_or_null()},
         {"keys", or_null(map_of(integer(), "key counts per database (such as db0)"))},
         {"aof", boolean_or_null()},
         {"byRedisctl", boolean()}});
}

}  // namespace

Kinds snapshot_kinds() {
    return {{"Snapshot", {snapshot_item}}, {"SnapshotList", {snapshot_list_item}}};
}

}  // namespace redisctl::schema
