// What plans of several kinds are made of: a switch, a heal and a resync say the same thing with the same words.
#pragma once

#include "changes/plan/plan.h"
#include "redis/node_view.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl::changes {

// A node in a switch.
struct SwitchNode {
    std::string name, pod, uid, run_id, version;
    std::string host;  // by which the other servers are to follow it
    int64_t port = 0;
    std::string listed_host;  // as its master lists it, which FAILOVER TO wants byte by byte
    int64_t listed_port = 0;
    std::string followed_host;  // of a replica: its master, as it was told
    int64_t followed_port = 0;
    std::vector<std::string> addresses;          // all "host:port" by which it is called
    std::string min_replicas, min_replicas_lag;  // settings; empty when unknown
    int64_t priority = 100;                      // replica-priority
    int64_t online_replicas = 0;
    bool can_pause = false;  // CLIENT PAUSE … WRITE is available, and safe with its modules
    bool has_config_file = false;
    // It cannot write to its disk, and as a replica it would end at the next write for that (redis src/server.c
    // processCommand, from 7.0 on).
    bool ends_as_replica = false;
    bool lacks_tls_to_follow = false;  // it would replicate in the clear, where the other one listens with TLS only
};

inline constexpr const char* ignore_disk_errors = "replica-ignore-disk-write-errors";
// Bitnami's chart starts its replicas with it, and its master without: as a replica that one could not follow.
inline constexpr const char* replicate_over_tls = "tls-replication";
inline const std::string fence_value = std::to_string(redis::fencing_minimum);

// A Service that leads to the master by its selector and is nobody else's to patch.
struct MovedService {
    std::string name;
    std::map<std::string, std::string> from, to;  // selectors
};

// On the Services of a master that is away from the pod that its chart makes the master at every start; a sentence.
inline constexpr const char* drift_annotation = "redisctl.io/drift";

Words config_set(std::string name, std::string value);
Words replicaof(const std::string& host, int64_t port);
// Writers wait for so long at most, scripts among them; from 6.2 on.
Words pause_writes(Millis longest);
// All connections but ours and the replicas'.
std::vector<Words> close_clients();
// The same, then the end of the pause: a write that was held has not run, so its client can repeat it.
std::vector<Words> release_clients();

// A master refuses every write while it asks for more good replicas than there are; where it never looked at their lag
// it does so meanwhile.
std::vector<Words> fence(const SwitchNode& master);
// The master accepts writes only while all its replicas follow, so it stops when one of them is promoted.
std::vector<Words> require_all_replicas(const SwitchNode& master);
std::vector<Words> unfence(const SwitchNode& master);  // as it was
std::vector<Words> unfence(const SwitchNode& master, const std::string& min_replicas);

Send send_to(const std::string& node, std::vector<Words> commands);

// At the end of the plan; the reference is good until the next one is added.
Step& add_step(Plan& plan, std::string id, std::string why, std::string node, Action action);

// The node gets a setting that it does not have: from no to yes, and back when undone.
Step& add_yes(Plan& plan, std::string id, std::string why, const std::string& node, const char* setting);

// The Service selects as it is to select, or as before when undone. `target`: the node to which it leads then.
Step& add_route(Plan& plan, const MovedService& service, const std::string& target);

// The Service says of which pod the master is instead of its home; nothing when `says` is empty: it is at home.
void add_drift(Plan& plan, const std::string& service, const std::string& says);
std::string drift_text(const std::string& pod, const std::string& home, const std::string& operation);

// Until the Service leads to this pod alone, and then for a while, for the proxies of other machines.
void add_endpoints(Plan& plan, const std::string& service, const std::string& pod, int64_t settle_ms);

}  // namespace redisctl::changes
