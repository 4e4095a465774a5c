#include "base/json_values.h"
#include "commands/command.h"
#include "output/document.h"
#include "session/context.h"

#include <array>

namespace redisctl {

namespace {

// A target of make/ops/redis.mk and what to type instead; without a command there is no successor yet.
struct MakeTarget {
    std::string_view name, command, note;
};

constexpr std::array<MakeTarget, 57> kTargets{{
    {"redis-aof-rewrite", "redisctl aof-rewrite --until-done", "and reports the result"},
    {"redis-backup", "redisctl backup rdb", "a verified copy of the current data, not an old dump.rdb"},
    {"redis-backup-aof", "redisctl backup aof", "the data and all later writes, ready for redis-server to load"},
    {"redis-backup-config", "redisctl backup config",
     "a redis.conf for each node; passwords only with --with-secrets, encrypted"},
    {"redis-backup-k8s-resources", "redisctl backup k8s", "manifests for kubectl apply"},
    {"redis-backup-rdb", "redisctl backup rdb", "taken from the freshest replica, and verified"},
    {"redis-bash", "redisctl shell", "in the master's pod, or NODE's; uses bash if available"},
    {"redis-bgsave", "redisctl bgsave --until-done", "and reports the result"},
    {"redis-bigkeys", "redisctl bigkeys", "on a replica, limited by --rate"},
    {"redis-check-replication", "redisctl status", "with a verdict and an exit code"},
    {"redis-cli", "redisctl cli", "a prompt on the current master; for one command, add -- COMMAND"},
    {"redis-clients", "redisctl clients", "counted by host, name, user, library or command"},
    {"redis-config", "redisctl config get", "of all nodes, passwords hidden"},
    {"redis-config-get", "redisctl config get PARAMETER", "of all nodes, passwords hidden"},
    {"redis-create-pvc-snapshot", "redisctl snapshot create",
     "of a node whose data on disk is current; waits until the snapshot is ready"},
    {"redis-dbsize", "redisctl dbsize", "of all nodes; shows how many keys each replica is missing"},
    {"redis-describe", "redisctl pods", "redisctl doctor shows what is wrong with them"},
    {"redis-disaster-recovery", "redisctl restore all ID",
     "settings and data; shows which objects to apply; redisctl backup list shows IDs"},
    {"redis-events", "redisctl events", "of the instance's pods, workload, volumes and Services"},
    {"redis-flushall", "redisctl flush --all",
     "shows what is deleted, asks for the instance name, checks the replicas"},
    {"redis-flushdb", "redisctl flush --db N", "of any database"},
    {"redis-force-failover", "redisctl failover", "to the best replica, without losing writes"},
    {"redis-full-backup", "redisctl backup all", "data, settings and objects under one id"},
    {"redis-health", "redisctl doctor", "of all nodes, with fixes"},
    {"redis-info", "redisctl info", "of all nodes side by side"},
    {"redis-keys", "redisctl keys", "by SCAN, from a replica"},
    {"redis-lastsave", "redisctl persistence", "ages are based on the server's clock"},
    {"redis-latency", "redisctl latency", "per-node percentiles; stops by itself"},
    {"redis-logs", "redisctl logs -f", "of all pods, merged by time"},
    {"redis-master-info", "redisctl master-info", "compares nodes, Sentinels and Services"},
    {"redis-memory", "redisctl memory", "of all nodes, compared with maxmemory"},
    {"redis-memory-stats", "redisctl memory -o wide", "MEMORY STATS in full: redisctl exec -- MEMORY STATS"},
    {"redis-metrics", "redisctl metrics",
     "all nodes, with redis_exporter's metric names; --serve lets Prometheus scrape them"},
    {"redis-monitor", "redisctl monitor", "of a replica, for a limited time, without values"},
    {"redis-ping", "redisctl ping", "all nodes and Sentinels, with response times"},
    {"redis-port-forward", "redisctl forward", "follows the master through a failover"},
    {"redis-post-upgrade-check", "redisctl upgrade verify FILE",
     "compares with the saved output of upgrade check --json"},
    {"redis-pre-upgrade-check", "redisctl upgrade check", "exit 1 if a check fails"},
    {"redis-promote-replica", "redisctl promote-replica NODE", "without losing writes; the other replicas follow it"},
    {"redis-replica-lag", "redisctl replica-lag", "in bytes, from the replication offsets"},
    {"redis-replication-info", "redisctl replication-info", "all nodes at once"},
    {"redis-restore", "redisctl restore rdb FILE",
     "key by key to the master; works with AOF and Sentinels, without a restart"},
    {"redis-restore-aof", "redisctl restore aof ID", "loaded by a local server, then written to the master"},
    {"redis-restore-config", "redisctl restore config ID",
     "restores what differs from the backup, on all nodes or none"},
    {"redis-restore-from-pvc-snapshot", "redisctl snapshot restore NAME",
     "key by key, from a temporary server that loads the copy"},
    {"redis-restore-rdb", "redisctl restore rdb FILE",
     "key by key to the master; works with AOF and Sentinels, without a restart"},
    {"redis-resync-replica", "redisctl resync-replica NODE", "from the current master; waits until it is in sync"},
    {"redis-role", "redisctl role", "of all nodes"},
    {"redis-save", "redisctl bgsave --until-done", "writes the same file as SAVE, without blocking clients"},
    {"redis-shell", "redisctl shell", "in the master's pod, or NODE's"},
    {"redis-slowlog", "redisctl slowlog", "of all nodes by time, or grouped by command"},
    {"redis-stats", "redisctl stats", "with rates"},
    {"redis-top", "redisctl top", "each server's CPU and memory, without a metrics server; --watch"},
    {"redis-upgrade-rollback", "redisctl upgrade rollback", "refused if the older version cannot read the data"},
    {"redis-validate-upgrade", "redisctl upgrade verify FILE", "checks the nodes, versions and keys"},
    {"redis-version", "redisctl version", "of every node; warns about mixed versions"},
    {"help", "redisctl help", "and redisctl COMMAND --help"},
}};

Result<ExitCode> run_make_targets(Context& context) {
    output::Document document("MakeTargets", {});
    output::Table table{{}, {{"TARGET"}, {"COMMAND"}, {"NOTE"}}, {}};
    for (const MakeTarget& target : kTargets) {
        document.add_item({{"target", target.name}, {"command", text_or_null(target.command)}, {"note", target.note}});
        document.add_name(std::string(target.name));
        table.rows.push_back({target.name, target.command, target.note});
    }
    document.add_table(std::move(table));
    TRY(context.output().print(document));
    return ExitCode::ok;
}

}  // namespace

void bind_make_targets(Spec& spec) {
    spec.examples = {"redisctl make-targets", "redisctl make-targets --json"};
    spec.run = [](Context& context) { return run_make_targets(context); };
}

}  // namespace redisctl
