// Commands and steps that the plans of failover, heal and resync share.
#pragma once

#include "changes/plan/plan.h"
#include "model/home.h"
#include "model/instance_state.h"
#include "redis/node_view.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace redisctl::changes {

// A node in a switch.
struct SwitchNode {
    std::string name, pod, uid, run_id, version;
    std::string host;  // the address that other servers replicate from
    int64_t port = 0;
    std::string listed_host;  // as its master lists it; FAILOVER TO requires this exact spelling
    int64_t listed_port = 0;
    std::string followed_host;  // a replica's configured master
    int64_t followed_port = 0;
    std::vector<std::string> addresses;          // every "host:port" that servers use for it
    std::string min_replicas, min_replicas_lag;  // settings; empty when unknown
    int64_t priority = 100;                      // replica-priority
    int64_t online_replicas = 0;
    bool can_pause = false;  // CLIENT PAUSE … WRITE is available, and safe with its modules
    bool has_config_file = false;
    // The node cannot write to its disk, so as a replica it would exit at the next write (redis src/server.c
    // processCommand, since 7.0).
    bool exits_as_replica = false;
    bool lacks_tls_to_follow = false;  // it would replicate in plain text from a TLS-only master
};

inline constexpr const char* ignore_disk_errors = "replica-ignore-disk-write-errors";
// Bitnami's chart sets this only on replicas, so its demoted master could not replicate.
inline constexpr const char* replicate_over_tls = "tls-replication";
inline const std::string fence_value = std::to_string(redis::fencing_minimum);

// A Service that selects the master, and that no controller manages.
struct MovedService {
    std::string name;
    std::map<std::string, std::string> from, to;  // selectors
    std::string pod_to_label = {};  // the pod that `to` selects by name, if it does not have that label yet
    std::string original = {};      // the selector to record on the Service, if `to` drops a part of it
    TargetPortChange target_port = {};
};

using model::drift_annotation;

// How late a kube-proxy may be. Some clusters set its minSyncPeriod to 10 s.
inline constexpr int64_t slowest_proxy_ms = 15'000;

// Whether it changes a selector or a label.
bool is_route_patch(const Action& action);

// The two steps that give a Service the selector `to` for a moment, and restore `from`.
void add_pin(Plan& plan, const MovedService& service);
Step& add_unpin(Plan& plan, const MovedService& service);
// The ID of the step that reverts this pin; empty if the step is no pin.
std::string unpin_step_of(const Step& step);

Words config_set(std::string name, std::string value);
Words replicaof(const std::string& host, int64_t port);
// Pauses writes and scripts for at most `longest`. Requires 6.2.
Words pause_writes(Millis longest);
Words close_normal_clients();
Words close_subscribers();
// With `kept`, the executor still closes those that would not work on a replica (executor/clients/subscribers.h).
enum class Subscribers : uint8_t { closed, kept };
// Closes all connections except redisctl's and the replicas'.
std::vector<Words> close_clients(Subscribers subscribers = Subscribers::closed);
// Closes them, then ends the pause. A paused write has not run, so its client can safely repeat it.
std::vector<Words> release_clients(Subscribers subscribers = Subscribers::closed);

// Makes the master refuse all writes, by requiring more good replicas than exist. A min-replicas-max-lag of 0 disables
// that check, so it is set too.
std::vector<Words> fence(const SwitchNode& master);
// The master accepts writes only while all its replicas follow, so it stops when one of them is promoted.
std::vector<Words> require_all_replicas(const SwitchNode& master);
std::vector<Words> unfence(const SwitchNode& master);  // restores the previous values
// Sends `follow` and restores the previous values in one transaction, so that the node is never a writable master.
std::vector<Words> follow_and_unfence(const SwitchNode& master, const Words& follow);

Send send_to(const std::string& node, std::vector<Words> commands);

// A hello for a Sentinel that reports `master`, in the name of one of its peers. The caller adds the new address.
NotifySentinels::Hello hello_for(const std::string& sentinel, const redis::SentinelMaster& master,
                                 const std::vector<redis::Remembered>& peers);

// A plan without steps that names the instance.
Plan plan_about(const InstanceState& state, std::string command);

// Whether the step redirects, holds back, isolates or replaces the initial master, or ends that.
bool is_protection_step(const Step& step);

// Appends a step. The reference is valid until the next one is added.
Step& add_step(Plan& plan, std::string id, std::string why, std::string node, Action action);

// For a step on which nothing depends, such as one that a later step repeats. Its failure is only a warning.
void make_best_effort(Step& step);

// Changes a setting from no to yes; the undo reverts it.
Step& add_enable_setting(Plan& plan, std::string id, std::string why, const std::string& node, const char* setting);

// `undoable`: the undo restores the label's previous value.
Step& add_label_step(Plan& plan, std::string id, std::string why, const PatchLabel& label, bool undoable);

// Promotes the node with REPLICAOF NO ONE, which is the point of no return.
Step& add_promotion(Plan& plan, const SwitchNode& node, std::string probe_key);

// Saves the writes that only save.node has.
Step& add_save_step(Plan& plan, const SaveDivergentWrites& save);

// Patches the Service's selector so that it routes to `target`; the undo reverts it.
Step& add_route(Plan& plan, const MovedService& service, const std::string& target);

// Sets the Service's drift annotation. An empty text removes it: the master is on its default pod.
void add_drift(Plan& plan, const std::string& service, const std::string& text);
std::string drift_text(const std::string& pod, const std::string& home, const std::string& operation);

// Waits until the Service routes only to this pod, then `settle_ms` for the proxies on other machines.
void add_endpoints(Plan& plan, const std::string& service, const std::string& pod, int64_t settle_ms);

// Disconnects the clients that a master's Service has routed to another node, until kube-proxy sends no more. A pool
// would keep those connections, and get READONLY. `replicas` are endpoints now, and count only if the plan has changed
// a selector or a label. `demoted` are the masters that the plan has made replicas.
void add_misrouted_clients(Plan& plan, std::set<std::string> replicas, const std::vector<std::string>& demoted = {});

}  // namespace redisctl::changes
