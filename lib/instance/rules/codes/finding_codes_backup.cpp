#include "rules/codes/finding_codes.h"

namespace redisctl::rules {

using enum Severity;

std::vector<FindingCode> backup_finding_codes() {
    return {
        heading_row("Backups: `backup rdb`, `backup list` and `snapshot create`", FindingScope::command),
        {"BACKUP_NOT_COUNTED", info,
         "the RDB contains a section of unknown type, so not all keys were counted; the checksum still covers the "
         "whole file",
         "use a newer redisctl, or the module's own tool"},
        {"BACKUP_NO_CHECKSUM", warning,
         "the server writes no checksum to its RDB (`rdbchecksum no`), so file corruption would go undetected",
         "set `rdbchecksum yes` in `redis.conf`, and restart"},
        {"BACKUP_OF_NAMESAKE", info,
         "the retention policy kept backups that have the same instance name but may belong to a different instance",
         "delete them manually if they are from an earlier installation"},
        {"BACKUP_MANIFEST_DAMAGED", warning,
         "a backup's manifest is damaged, so the retention policy neither counts nor deletes that backup",
         "delete the backup's files if you no longer need them"},
        {"BACKUP_SHRUNK", warning,
         "the retention policy kept an old backup, because every newer backup has less than half as many keys or half "
         "as much data",
         "restore the old backup, or delete its files if the data was removed on purpose"},
        {"BACKUP_NOT_ONE_INSTANT", warning,
         "the server refuses `PSYNC`, so the keys were read one by one while clients could write: related keys may "
         "not match",
         "pause the writers during the backup, allow `PSYNC`, or use the provider's snapshots"},
        {"BACKUP_FUNCTIONS_UNREAD", warning,
         "the server refuses `PSYNC` and `FUNCTION LIST`, so any function libraries are missing from the backup",
         "allow `FUNCTION LIST`, or keep the libraries' source elsewhere"},
        {"BACKUP_BETTER_KEPT", warning,
         "the retention policy kept an old backup, because the newer ones are not from one instant, or lack its "
         "function libraries",
         "delete its files if you no longer need it"},
        {"BACKUP_UNFINISHED", info, "a temporary file exists for a backup that is still running or was killed",
         "delete the file if no backup is running"},
        {"NO_LOCAL_SERVER", warning, "`restore aof` would find no server on this machine that can load a recording",
         "install the recorded version of Redis or Valkey where you would restore"},
        {"FLUSH_RECORDED", info, "a recording contains a `FLUSHALL`, `FLUSHDB` or `SWAPDB`",
         "if it was a mistake, run the suggested restore, which overwrites no key"},
        {"SNAPSHOT_AS_AFTER_A_CRASH",
         warning,
         "the latest AOF writes may not be on disk (`appendfsync no`, or the fsync did not finish in time): the "
         "snapshot is only crash-consistent",
         "set `appendfsync everysec`, or create a backup, which does not depend on the server's disk",
         {"redisctl config set appendfsync everysec", "redisctl backup rdb"}},
        heading_row("Backups before deletion: `delete-check`", FindingScope::command),
        {"DELETE_WITHOUT_BACKUP",
         critical,
         "an instance that would be deleted has no complete backup from the last 24 hours in the backup directory",
         "create a backup before you delete the instance; `--dir` selects the directory",
         {"redisctl backup all --dir DIR"}},
        {"DELETE_TAKES_OTHERS", critical,
         "other RedisFailovers (in any namespace) use the CRD, or the namespace contains other instances: all of them "
         "would be deleted",
         "delete only the instance instead"},
        {"DELETE_LOSES_DATA", warning,
         "volumes are deleted with their PVCs (reclaim policy `Delete`), or pods keep their data in memory only",
         "set the reclaim policy to `Retain`; with the Spotahome operator `storage.keepAfterDeletion: true` keeps the "
         "PVCs"},
        {"DELETE_HAS_CLIENTS",
         warning,
         "applications are connected to the servers that would be deleted",
         "identify these clients",
         {"redisctl clients"}},
        heading_row("Drills: `drill kill` and related commands", FindingScope::command),
        {"DRILL_LOST_WRITES",
         critical,
         "clients lost writes that the old master had acknowledged: the writes had not reached a replica, or the "
         "clients kept writing to the old master until it was demoted",
         "make the master refuse writes that no replica receives (`min-replicas-to-write 1`, `min-replicas-max-lag "
         "3`), and connect clients through the Sentinels or HAProxy",
         {"redisctl config set min-replicas-to-write 1 --rewrite", "redisctl uri"}},
        {"DRILL_EMPTIED",
         critical,
         "the master restarted without its data before a Sentinel marked it as down: its replicas resynced and lost "
         "their data too",
         "keep the data on a PersistentVolume and enable persistence on the master; restore the data from the last "
         "backup",
         {"redisctl config set appendonly yes", "redisctl backup list"}},
        {"DRILL_TWO_MASTERS",
         warning,
         "the old master came back as a master, and accepted writes until it was demoted; these writes are lost",
         "set `min-replicas-to-write 1`, so that a master without replicas refuses writes",
         {"redisctl config set min-replicas-to-write 1 --rewrite"}},
    };
}

}  // namespace redisctl::rules
