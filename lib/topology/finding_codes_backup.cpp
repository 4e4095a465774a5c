#include "topology/finding_codes.h"

namespace redisctl::topology {

using enum Severity;

std::vector<FindingCode> backup_finding_codes() {
    return {
        heading_row("Backups: `backup rdb`, `backup list` and `snapshot create`"),
        {"BACKUP_NOT_COUNTED", info,
         "the RDB has a part of an unknown kind, so not all keys were counted; its checksum covers the whole file",
         "use a newer redisctl, or the module's own tool"},
        {"BACKUP_NO_CHECKSUM", warning,
         "the server writes no checksum into its RDB (`rdbchecksum no`), so a damaged copy would not be noticed",
         "set `rdbchecksum yes` in `redis.conf`, and restart"},
        {"BACKUP_OF_NAMESAKE", info,
         "retention kept backups of the same name, because nothing shows that they are of this instance",
         "delete them by hand if they are of an earlier installation"},
        {"BACKUP_SHRUNK", warning,
         "retention kept an old backup, because all newer ones have less than half its keys or data",
         "restore it, or delete its files if the data was removed on purpose"},
        {"BACKUP_UNFINISHED", info, "a temporary file of a backup that is running or was killed",
         "delete it if no backup runs"},
        {"SNAPSHOT_AS_AFTER_A_CRASH",
         warning,
         "the last writes of the AOF may not be on the disk (`appendfsync no`, or no fsync in time): the snapshot has "
         "the data that a crash would leave",
         "set `appendfsync everysec`, or make a backup, which does not need the disk",
         {"redisctl config set appendfsync everysec", "redisctl backup rdb"}},
        heading_row("Backups before something is deleted: `delete-check`"),
        {"DELETE_WITHOUT_BACKUP",
         critical,
         "a system that would go has no whole backup in the folder that is at most a day old",
         "make one first; `--dir` names the folder",
         {"redisctl backup all --dir FOLDER"}},
        {"DELETE_TAKES_OTHERS", critical,
         "the CRD has other RedisFailovers too, in any namespace, or the namespace has other systems: all of them go",
         "delete the one system instead"},
        {"DELETE_LOSES_DATA", warning,
         "volumes go with their claims (reclaim policy `Delete`), or pods keep their data in memory only",
         "set the policy `Retain`; with the Spotahome operator `storage.keepAfterDeletion: true` keeps the claims"},
        {"DELETE_HAS_CLIENTS",
         warning,
         "applications are connected to the servers that would go",
         "find out who they are",
         {"redisctl clients"}},
        heading_row("Drills: `drill kill` and its like"),
        {"DRILL_LOST_WRITES",
         critical,
         "clients lost writes that the old master had acknowledged: a replica lacked them, or the clients kept writing "
         "to the old master, which became a replica later",
         "let the master refuse writes that no replica gets (`min-replicas-to-write 1`, `min-replicas-max-lag 3`), and "
         "let clients ask the Sentinels or go through HAProxy",
         {"redisctl config set min-replicas-to-write 1 --rewrite", "redisctl uri"}},
        {"DRILL_EMPTIED",
         critical,
         "the master was restarted before a Sentinel took it for down, and without its data: its replicas followed, "
         "and threw theirs away",
         "keep the data on a PersistentVolume and let the master save them; restore them from the last backup",
         {"redisctl config set appendonly yes --rewrite", "redisctl backup list"}},
        {"DRILL_TWO_MASTERS",
         warning,
         "the old master came back as a master, and took writes until it was made a replica; these are lost",
         "set `min-replicas-to-write 1`: then it refuses writes for as long as nobody follows it",
         {"redisctl config set min-replicas-to-write 1 --rewrite"}},
    };
}

}  // namespace redisctl::topology
