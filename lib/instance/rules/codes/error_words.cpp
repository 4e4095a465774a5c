#include "rules/codes/error_words.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::rules {

using enum Severity;

namespace {

std::vector<FindingCode> error_words() {
    return {
        {"BUSY",
         critical,
         "a script or a function has run for longer than `busy-reply-threshold`, and blocks all other clients",
         "`SCRIPT KILL` stops a script that has not written anything; if it has written data, fail over to move the "
         "clients to another node",
         {"redisctl cli --node NODE -- SCRIPT KILL", "redisctl slowlog"}},
        {"CLUSTERDOWN",
         critical,
         "the server belongs to a Redis Cluster, and some of its slots have no master",
         "redisctl does not manage Redis Cluster; use `redis-cli --cluster`",
         {"redis-cli --cluster check HOST:PORT"}},
        {"DENIED",
         critical,
         "protected mode: the server has no password, and accepts only local clients",
         "set a password; turn `protected-mode` off only if untrusted clients cannot reach the port",
         {"redisctl config get protected-mode requirepass bind"}},
        {"INPROG",
         info,
         "a Sentinel is already running a failover of this master",
         "wait until it is done",
         {"redisctl sentinel", "redisctl watch"}},
        {"MASTERDOWN",
         critical,
         "the replica has no link to its master, and refuses commands because of `replica-serve-stale-data no`",
         "check the replica's link to its master",
         {"redisctl replication-info", "redisctl doctor"}},
        {"MISCONF",
         critical,
         "the last save failed, and `stop-writes-on-bgsave-error` makes the master refuse writes",
         "check for a full or read-only disk; the server's log has the reason",
         {"redisctl persistence", "redisctl logs --since 1h", "redisctl bgsave --until-done"}},
        {"MOVED",
         warning,
         "the server belongs to a Redis Cluster, and the key is on a different node",
         "enable cluster mode in the client",
         {"redis-cli --cluster check HOST:PORT"}},
        {"NOAUTH",
         critical,
         "the server needs a password, and the client sent none",
         "check the client's settings; redisctl reads the password from the Secret that the pod references",
         {"redisctl pods -o wide", "redisctl uri"}},
        {"NOGOODSLAVE",
         critical,
         "the Sentinel has no replica to promote: all replicas are down, lag too far behind, or have priority 0",
         "check the replicas, and what this Sentinel reports about them",
         {"redisctl sentinel replicas", "redisctl doctor"}},
        {"NOMASTERLINK",
         warning,
         "the replica cannot serve a resync while its own link to the master is down",
         "check the replica's link to its master",
         {"redisctl replication-info"}},
        {"NOPERM",
         warning,
         "the ACL of this user forbids the command, the key or the channel",
         "check the user's ACL rules",
         {"redisctl cli -- ACL LIST", "redisctl cli -- ACL LOG"}},
        {"NOQUORUM",
         critical,
         "too few Sentinels are reachable to agree on a failover: if the master fails, no replica is promoted",
         "check the quorum, and find out which Sentinels are down",
         {"redisctl sentinel", "redisctl sentinel check"}},
        {"NOREPLICAS",
         critical,
         "fewer replicas are in sync than `min-replicas-to-write` requires, so the master refuses writes",
         "check which replica is missing or lagging",
         {"redisctl replication-info", "redisctl config get 'min-replicas-*'"}},
        {"OOM",
         critical,
         "memory usage has reached `maxmemory`, and no key can be evicted under the current `maxmemory-policy`",
         "check the largest keys, add memory, or choose an eviction policy if this is a cache",
         {"redisctl memory", "redisctl bigkeys", "redisctl config get 'maxmemory*'"}},
        {"READONLY",
         critical,
         "the server is a replica, and the client tried to write to it",
         "check the address that the client uses: it should always point to the master",
         {"redisctl status", "redisctl services", "redisctl uri"}},
        {"UNBLOCKED",
         info,
         "the server became a replica while the client waited in a blocking command such as `BLPOP`",
         "the client should reconnect and retry",
         {"redisctl status"}},
        {"WRONGPASS",
         critical,
         "the server rejected the user or the password",
         "check whether the Secret has changed since the pods were started",
         {"redisctl pods -o wide", "redisctl doctor"}},
    };
}

// NO_MASTER and WRITES_TO_REPLICA are findings too. The guard's log has the exact command for each alarm.
std::vector<FindingCode> guard_alarm_words() {
    return {
        {"DATA_AT_RISK",
         critical,
         "a node's data could not be compared or saved, so the guard has not attached it",
         "",
         {"redisctl heal"}},
        {"DIVERGED", critical, "a second master has writes that the master lacks", "", {"redisctl heal"}},
        {"FAILOVER_NOT_PERMITTED",
         critical,
         "the guard's Role lacks an object that a failover would change, such as a new Service",
         "print the values of the guard's chart again, and deploy them",
         {"redisctl guard --print-values"}},
        {"NOT_GONE",
         critical,
         "the master is not replaced, because it may still accept writes",
         "make sure that its Kubernetes node is powered off",
         {"redisctl status"}},
        {"NOT_LINKED",
         critical,
         "a replica's link does not come up, for example without `masterauth`",
         "",
         {"redisctl doctor"}},
        {"REPLICAS_STALE",
         critical,
         "the master is not replaced, because the replicas are known to lack some of its writes",
         "bring back the master's pod, or give up those writes with the command of the alarm",
         {"redisctl status"}},
        {"SAVE_NOT_COPIED", critical, "saved writes could not be copied to `--save-dir`",
         "fix the cause before the guard's pod is replaced"},
        {"SERVICE_REVERTED",
         critical,
         "something keeps undoing the guard's repairs of a Service",
         "",
         {"redisctl harden"}},
        {"TWO_MASTERS", critical, "someone has promoted another node", "", {"redisctl heal"}},
        {"UNRELATED", critical, "a second master has keys of unknown origin", "", {"redisctl heal"}},
    };
}

}  // namespace

std::span<const FindingCode> explanations() {
    static const std::vector<FindingCode> all = [] {
        std::vector<FindingCode> both(finding_codes().begin(), finding_codes().end());
        for (FindingCode& word : error_words()) both.emplace_back(std::move(word)).about = "Redis and Sentinel errors";
        for (FindingCode& word : guard_alarm_words()) both.emplace_back(std::move(word)).about = "Alarms of the guard";
        return both;
    }();
    return all;
}

const FindingCode* find_explanation(std::string_view code) {
    const auto found = std::ranges::find(explanations(), code, &FindingCode::code);
    return found == explanations().end() ? nullptr : &*found;
}

}  // namespace redisctl::rules
