#include "topology/error_words.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::topology {

using enum Severity;

namespace {

std::vector<FindingCode> error_words() {
    return {
        {"BUSY",
         critical,
         "a script or a function has run for longer than `busy-reply-threshold`, and the server answers no other "
         "client",
         "`SCRIPT KILL` ends a script that has written nothing; a switch moves the clients when it does not end",
         {"redisctl exec --node NODE -- SCRIPT KILL", "redisctl slowlog"}},
        {"CLUSTERDOWN",
         critical,
         "the server belongs to a Redis Cluster, and some of its slots have no master",
         "redisctl does not change a Redis Cluster; its own tool does",
         {"redis-cli --cluster check HOST:PORT"}},
        {"DENIED",
         critical,
         "protected mode: the server has no password, and answers only clients on its own host",
         "set a password; turn `protected-mode` off only if no one else can reach the port",
         {"redisctl config get protected-mode requirepass bind"}},
        {"INPROG",
         info,
         "a Sentinel already runs a failover of this master",
         "wait until it is done",
         {"redisctl sentinel", "redisctl watch"}},
        {"MASTERDOWN",
         critical,
         "the replica has no link to its master, and `replica-serve-stale-data no` forbids it to answer",
         "the link to the master",
         {"redisctl replication-info", "redisctl doctor"}},
        {"MISCONF",
         critical,
         "the last save failed, and `stop-writes-on-bgsave-error` makes the master refuse writes",
         "the disk: is it full, or read-only? The server's log has the reason",
         {"redisctl persistence", "redisctl logs --since 1h", "redisctl bgsave --wait"}},
        {"MOVED",
         warning,
         "the server belongs to a Redis Cluster, and the key is on another of its nodes",
         "the client needs its cluster mode",
         {"redis-cli --cluster check HOST:PORT"}},
        {"NOAUTH",
         critical,
         "the server needs a password, and the client sent none",
         "the client's settings; redisctl reads the password from the Secret that the pod names",
         {"redisctl pods -o wide", "redisctl uri"}},
        {"NOGOODSLAVE",
         critical,
         "the Sentinel knows no replica that it could promote: all are down, lag too far, or have priority 0",
         "the replicas, and what this Sentinel knows of them",
         {"redisctl sentinel replicas", "redisctl doctor"}},
        {"NOMASTERLINK",
         warning,
         "the replica cannot pass on the data of its master: it has no link to it",
         "the link to the master",
         {"redisctl replication-info"}},
        {"NOPERM",
         warning,
         "the ACL of this user forbids the command, the key or the channel",
         "the user's rules",
         {"redisctl exec -- ACL LIST", "redisctl exec -- ACL LOG"}},
        {"NOQUORUM",
         critical,
         "too few Sentinels answer to agree on a failover: if the master fails, no Sentinel replaces it",
         "which Sentinels are down, and the quorum",
         {"redisctl sentinel", "redisctl sentinel check"}},
        {"NOREPLICAS",
         critical,
         "fewer replicas are in step than `min-replicas-to-write`, so the master refuses writes",
         "which replica is missing or lags",
         {"redisctl replica-lag", "redisctl config get 'min-replicas-*'"}},
        {"OOM",
         critical,
         "the data reach `maxmemory`, and `maxmemory-policy` allows the server to evict nothing",
         "the largest keys; more memory; another policy where the data are a cache",
         {"redisctl memory", "redisctl bigkeys", "redisctl config get 'maxmemory*'"}},
        {"READONLY",
         critical,
         "the server is a replica, and the client tried to write to it",
         "the address that the client uses: it should follow the master",
         {"redisctl master-info", "redisctl services", "redisctl uri"}},
        {"UNBLOCKED",
         info,
         "the server became a replica while the client waited in a blocking command such as `BLPOP`",
         "the client should connect again and repeat",
         {"redisctl master-info"}},
        {"WRONGPASS",
         critical,
         "the server rejected the user or the password",
         "whether the Secret changed and the pods were not restarted",
         {"redisctl pods -o wide", "redisctl doctor"}},
    };
}

}  // namespace

std::span<const FindingCode> explanations() {
    static const std::vector<FindingCode> all = [] {
        std::vector<FindingCode> both(finding_codes().begin(), finding_codes().end());
        for (FindingCode& word : error_words())
            both.emplace_back(std::move(word)).about = "Errors of Redis and Sentinel";
        return both;
    }();
    return all;
}

const FindingCode* find_explanation(std::string_view code) {
    const auto found = std::ranges::find(explanations(), code, &FindingCode::code);
    return found == explanations().end() ? nullptr : &*found;
}

}  // namespace redisctl::topology
