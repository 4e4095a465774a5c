// A change as data: ordered steps, each with its action, its pre- and postconditions, and its undo. The dry run,
// executor, events, journal, resume, abort, documentation and fault tests all read this list. The values hold no
// behaviour and no secrets, and survive a round trip through JSON.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/plan/check.h"
#include "fleet/other_system.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace redisctl::changes {

enum class Mode { planned, emergency };

using Words = std::vector<std::string>;  // a command as it is sent

// A reference to a password, which is never stored in a plan. `node`: redisctl's login for that node, or the node's
// `setting`. Otherwise a key of a Secret, or a file.
struct PasswordAt {
    std::string node = {}, setting = {}, secret = {}, key = {}, file = {};
};

// --- Conditions. Each is read afresh from the server or the API. ---

struct RoleIs {
    std::string node, role;  // master | replica
};
// The node has not restarted since planning. A restart loses its settings, and possibly its data.
struct SameProcess {
    std::string node, run_id;
};
// The node replicates from this master. `linked`: its link is up, and the replication IDs match.
struct Follows {
    std::string node, master;
    bool linked = true;
};
// The node replicates from this address; a detached node follows an unused one.
struct FollowsAddress {
    std::string node, host;
    int64_t port = 0;
};
struct SettingIs {
    std::string node, name, value;
};
// A master that refuses every write: it has fewer good replicas than min-replicas-to-write asks for, or is no master.
struct WritesRefused {
    std::string node;
};
// The master lists the replica in any state, so the replica has connected and authenticated.
struct ListedBy {
    std::string node, master;
};
// Whether FAILOVER is in progress on the node.
struct HandsOver {
    std::string node;
    bool under_way = false;
};
struct OffsetGapAtMost {
    std::string master, replica;
    int64_t bytes = 0;
};
struct SelectorIs {
    std::string service;
    std::map<std::string, std::string> selector;
};
struct EndpointsAre {
    std::string service, pod;
};
struct LabelIs {
    std::string pod, key, value;  // an empty value: the label is absent
};
struct AnnotationIs {
    std::string service, key, value;  // an empty value: absent
};
// No pod has this name and uid. The API server removes a pod after the kubelet reports that its processes have ended.
struct PodGone {
    std::string pod, uid;
};
// At least `needed` of these Sentinels report the node as master, with no failover in progress.
struct SentinelsName {
    std::vector<std::string> sentinels;
    std::string master, node;  // master: its name in Sentinel
    int64_t needed = 0;
};
// The Sentinel has seen the replica's priority; it polls every ten seconds.
struct SentinelSees {
    std::string sentinel, master, node;
    int64_t priority = 0;
};
// Each Sentinel has seen that the node is a replica; they poll every ten seconds.
struct SentinelsSeeReplica {
    std::vector<std::string> sentinels;
    std::string master, node;
};
// The Sentinel is running a failover of the master.
struct SentinelInFailover {
    std::string node, master;  // master: its name in Sentinel
};
// The Sentinel is not in TILT mode, and is not running a failover of the master.
struct SentinelIdle {
    std::string node, master;  // master: its name in Sentinel
};
// The Sentinel is connected to all these nodes, matched by address or id ("": unknown). `quorum`: CKQUORUM succeeds.
struct SentinelKnows {
    std::string node, master;
    std::map<std::string, std::string> replicas, sentinels;  // "host:port" as Sentinels list it → id
    bool quorum = true;
};
// The Sentinel lists none of these addresses.
struct SentinelForgot {
    std::string node, master;
    std::vector<std::string> addresses;
};
struct SentinelWatches {
    std::string node, master, host;  // an empty host: no master of this name
    int64_t port = 0;
};
// As in SENTINEL MASTERS: quorum, down-after-milliseconds, failover-timeout, parallel-syncs.
struct SentinelSettings {
    std::string node, master;
    std::map<std::string, std::string> settings;
};
// Whether a password is stored at this location.
struct PasswordKept {
    PasswordAt password;
    bool kept = true;
};
struct SamePassword {
    PasswordAt one, other;
};
// Whether a new connection can log in with this password. A node without a password accepts none.
struct LogsIn {
    std::string node;
    PasswordAt password;
    bool accepted = true;
    std::string user = "default";
};
// Whether the user has exactly one password.
struct OnePassword {
    std::string node, user = "default";
    bool expected = true;
};
// Each of these files of the ConfigMap has this line from redisctl. An empty line: none has one.
struct ScriptsHave {
    std::string config_map;
    std::vector<std::string> files;
    std::string line;
};
// The node is a replica whose link is down.
struct LinkIsDown {
    std::string node;
};
// Another pod than the one with this uid has the name. It is Ready, and the master lists it as online.
struct PodReplaced {
    std::string pod, uid, master;
};
using Condition = std::variant<RoleIs, SameProcess, Follows, FollowsAddress, ListedBy, SettingIs, WritesRefused,
                               HandsOver, OffsetGapAtMost, SelectorIs, EndpointsAre, LabelIs, AnnotationIs, PodGone,
                               SentinelsName, SentinelSees, SentinelsSeeReplica, SentinelInFailover, SentinelIdle,
                               SentinelKnows, SentinelForgot, SentinelWatches, SentinelSettings, PasswordKept,
                               SamePassword, LogsIn, OnePassword, ScriptsHave, LinkIsDown, PodReplaced>;

// --- Actions. ---

// Sends commands to all nodes in parallel, and in order for each node.
struct Send {
    struct To {
        std::string node;
        std::vector<Words> commands;
    };
    std::vector<To> to;
};
// The whole time in which clients cannot write, as one action, so that no journal entry or check lengthens it: pause
// writes, close blocked clients, FAILOVER TO, notify the Sentinels, close the clients, unpause. The replica is sent
// REPLCONF GETACK * meanwhile; otherwise it reports its offset once a second (redis src/replication.c replicationCron).
struct HandOver {
    std::string from, to, host;  // host, port: the replica as the master lists it
    int64_t port = 0, timeout_ms = 3'000;
    std::string probe_key;      // written on the new master as soon as it takes writes; empty: none
    Send after_promotion = {};  // sent right after the promotion: hellos for the Sentinels, REPLICAOF for old replicas
    int64_t pause_ms = 0;       // 0: FAILOVER alone, and later steps close the clients
    int64_t drain_ms = 0;       // longest wait, before FAILOVER, until the pause holds every active client
    int64_t proxy_ms = 0;       // longest wait, after FAILOVER, until a proxy has closed its sessions to the old master
    bool closes_first = false;  // a Service already leads to the target, so the clients are also closed before FAILOVER
    // Not in a migration. Subscribers may then stay, and the roles are switched back if all Sentinels ignore the hello.
    bool is_within_instance = false;
};
// Closes the connections of applications to a node, after a delay.
struct CloseClients {
    std::string node;
    int64_t after_ms = 0;
    int64_t repeat_ms = 0;  // for at most this much longer, they are closed again while the node refuses their writes
};
// Aborts a running FAILOVER. Writes stay paused until the replica confirms that it was not promoted.
struct TakeBack {
    std::string from, to, host;
    int64_t port = 0;
};
// Sends SENTINEL FAILOVER to one Sentinel, and polls until `to` is master or the Sentinel gives up.
struct SentinelFailover {
    std::string sentinel, master;     // master: its name in Sentinel
    std::string from, to;             // from: fenced until the promotion; empty if it is down
    std::vector<std::string> others;  // replicas that must not be promoted
    std::string probe_key;            // see HandOver
    // Valkey 9: the Sentinel is elected, and makes `from` pause writes and run FAILOVER TO. Meanwhile `to` is sent
    // REPLCONF GETACK *, as in HandOver.
    bool coordinated = false;
    // How long writes may be refused or paused; 0: they are not. After that the hand-over is aborted, or the Sentinel's
    // failover is cancelled. With `refuse`, redisctl's own pause holds the writes and would expire after twice this
    // time; after this time `refuse` is sent to `from`, which turns the pause into a fence.
    int64_t held_ms = 0;
    std::vector<Words> refuse = {};
    // The commands that make the other replicas ineligible. They are repeated until the Sentinel has chosen, because an
    // operator may revert them at any time, and the Sentinel polls once more before it chooses.
    Send keep = {};
};
// Waits until most of these Sentinels name the node. Only in journals of released versions; NotifySentinels replaces
// it.
struct SentinelsAgree {
    static constexpr int64_t tries = 4;  // times `timeout_ms`
    std::vector<std::string> sentinels;
    std::string master, node;
    std::vector<std::string> addresses;  // of the node
    int64_t timeout_ms = 5'000;
};
// Sends each Sentinel the hello that a peer would send after a failover (redis src/sentinel.c sentinelPublishCommand,
// sentinelProcessHelloMessage), until it names the node. A Sentinel accepts a higher epoch than its own, keeps all its
// settings, and publishes +switch-master. A hello in its own epoch changes nothing.
struct NotifySentinels {
    struct Hello {
        std::string sentinel;
        std::string by_host;  // by_…: the sender, a peer as this Sentinel lists it; empty: it knows no peer
        int64_t by_port = 0;
        std::string by_id;
        std::string from_host;  // the master that this Sentinel names so far
        int64_t from_port = 0;
        std::string host;  // the node as this Sentinel lists it; empty: it is only asked, and gets no hello
        int64_t port = 0;
    };
    std::vector<Hello> words;
    std::string master, node;  // master: its name in Sentinel
    int64_t epoch = 0;
    bool all = false;  // each must accept it; otherwise a majority is enough, which informs the rest
    int64_t timeout_ms = 5'000;
    std::vector<std::string> addresses = {};  // other "host:port" of the node
    int64_t stable_ms = 0;                    // for so long afterwards, a Sentinel that reverts is corrected
};
// REPLICAOF NO ONE, pipelined with the write probe.
struct Promote {
    std::string node, probe_key;
};
// Waits until the replica has the master's offset in two consecutive polls. `once`: one poll is enough, because
// min-replicas-to-write does not stop everything (PUBLISH; EVAL before 7.0).
struct CatchUp {
    std::string master, replica;
    int64_t timeout_ms = 3'000;
    bool once = false;
};
// The targetPort of one port of a Service: a number, or the name of a container's port.
struct TargetPortChange {
    int64_t index = 0, port = 0;  // in spec.ports, and that entry's port
    std::string from, to;

    bool given() const { return from != to; }
    TargetPortChange reversed() const { return {index, port, to, from}; }
};
struct PatchSelector {
    std::string service;
    std::map<std::string, std::string> from, to;
    TargetPortChange target_port = {};  // in the same patch, because the old value may not fit the new pod
};
// Waits until the Service routes only to the pod, and then `settle_ms` for kube-proxy. Before the promotion that second
// wait ends as soon as the target refuses a write (changes/executor/rerouting.h).
struct AwaitEndpoints {
    std::string service, pod;
    int64_t settle_ms = 0;
    int64_t timeout_ms = 30'000;  // before the promotion, counted from the first change of a route
};
struct PatchLabel {
    std::string pod, key, from, to;  // empty: absent
};
// Annotations of a Service; an empty value removes one.
struct Annotate {
    std::string service;
    std::map<std::string, std::string> values;
};
// Writes an unused key until the write is acknowledged, then waits until `replicas` replicas have it.
struct WriteProbe {
    std::string node, key;
    int64_t replicas = 0;
    int64_t timeout_ms = 5'000;
};
// Writes a key through the Service's address, on a separate connection, until the key appears on the node.
struct ServiceProbe {
    std::string service, address, node, key;  // address: "host:port"
    int64_t timeout_ms = 2'000;
};
// Only waits for the step's postconditions.
struct Wait {
    int64_t timeout_ms = 5'000;
};
// Waits until a replica has finished its full resync. Fails after `silent_ms` without a transfer in progress.
struct AwaitFullSync {
    std::string node;
    int64_t silent_ms = 10'000;
};
// Sets spec.bootstrapNode of a RedisFailover, so that the Spotahome operator makes all its nodes follow an external
// master. An empty host removes the field, and the operator elects a master again. Runs as a MergePatch.
struct SetBootstrapNode {
    std::string ns, failover, host;
    int64_t port = 0;
    bool sentinels = false;  // the Sentinels monitor the external master too
    std::string node = {};   // see MergePatch
};
// Deletes the pod with this uid, to be certain that its process has ended.
struct DeletePod {
    std::string pod, uid;
};
// How a saved file is encrypted. The plan has only the path, so `resume` reads the passphrase again.
struct FileEncryption {
    std::string passphrase_file;  // empty: the file is not encrypted

    bool given() const { return !passphrase_file.empty(); }
};
// Saves the writes that `node` has and `versus` lacks, from the backlog (PSYNC) to a file for redis-cli --pipe. If the
// backlog is incomplete, or with `all`, saves the whole dataset as an RDB in that file's directory. `must`: a failure
// stops the plan.
struct SaveDivergentWrites {
    std::string node, versus, file;
    int64_t max_bytes = 64 << 20, timeout_ms = 60'000;
    bool must = false, all = false;
    // The last common offset. A replica that was promoted in order to be read no longer reports it.
    std::optional<int64_t> shared = {};
    FileEncryption encryption = {};
};
// Makes a Sentinel monitor this master, in one round trip. Its login is login_for_sentinels(auth_of), which is read at
// run time and never stored in a plan.
struct Monitor {
    std::string node;
    std::vector<std::string> forget;  // master names for SENTINEL REMOVE
    std::string master, host;
    int64_t port = 0;
    std::map<std::string, std::string> settings;  // SENTINEL SET, and the quorum
    std::string auth_of;                          // a Redis node's name
};
// Sets the node's masteruser and masterauth to redisctl's login for `of`; an empty `of` clears them. The password is
// read at run time and never stored in a plan.
struct LogInAs {
    std::string node, of;
};
// Gives the node the masteruser and masterauth of `from`. They are read at run time and never stored in a plan.
struct CopyReplicationLogin {
    std::string node, from;
};
// Stores a new password at `at`. `from`: a file, "-" for stdin, or empty for a random one. In a Secret it is added
// beside the key `used`, whose value is copied to `before`; `since` gets the time.
struct KeepPassword {
    PasswordAt at;
    std::string from;
    std::string used, before, since;  // keys of that Secret
};
// Like Send, with "…" in a word replaced by the password.
struct SendPassword {
    static constexpr std::string_view blank = "…";
    std::vector<Send::To> to;
    PasswordAt password;
    PasswordAt spared = {};  // refuse if the password equals this one, which is still needed to log in
};
// Copies ACL users from one node to others. Their password hashes are read at run time and never stored in a plan.
struct CopyUsers {
    std::string from;
    std::vector<std::string> users, to;
    Words more_rules = {}, dropped_rules = {};
    bool only_passwords = false;  // adds them to those that the user has
    std::string as_user = {};     // the name of the copy, if it differs
};
// Watches the node's ACL LOG, and fails as soon as a client fails to log in as this user.
struct WatchLogins {
    std::string node, user;
    int64_t duration_ms = 0;
};
// Copies values between keys of a Secret. An empty source removes the key.
struct CopyKeys {
    std::string secret;
    std::map<std::string, std::string> to_from;
};
// Adds one line to files of a ConfigMap, in place of an earlier one (base/file_patch.h). An empty line only removes
// that. Then it changes an annotation of the pods, which makes the kubelet update their files at once.
struct PatchScripts {
    std::string ns, config_map;
    std::vector<std::string> files;
    std::string line;
    std::vector<std::string> pods;
    std::string annotation, value;  // an empty value removes the annotation
    int64_t settle_ms = 0;
};
// Labels these pods, and makes the Services select only pods with that label (model/isolation.h). With `isolates`
// false, it removes both again.
struct SetIsolation {
    std::string ns;
    std::vector<std::string> services, pods;
    bool isolates = true;
};
// Keeps the only pod of a StatefulSet out of rolling updates, or ends that.
struct SetPartition {
    std::string ns, stateful_set;
    bool holds = true;
};
// Deletes a replica's pod with its own grace period, so that its controller creates it again. This step and those after
// it run only when the result of the others is verified, because that needs the node as it was.
struct ReplacePod {
    std::string pod, uid;
};
// Annotates the Services with the node's pod and its present replication ID (model/promotion_record.h).
struct RecordPromotion {
    std::string node, pod;
    std::vector<std::string> services;
};
using Action = std::variant<Wait, Send, HandOver, TakeBack, SentinelFailover, SentinelsAgree, NotifySentinels, Promote,
                            CatchUp, PatchSelector, AwaitEndpoints, PatchLabel, Annotate, WriteProbe, ServiceProbe,
                            DeletePod, SaveDivergentWrites, Monitor, LogInAs, KeepPassword, SendPassword, CopyKeys,
                            AwaitFullSync, SetBootstrapNode, CopyUsers, CloseClients, WatchLogins, PatchScripts,
                            CopyReplicationLogin, SetIsolation, SetPartition, ReplacePod, RecordPromotion>;

// A JSON merge patch (RFC 7386) of any Kubernetes object. Actions for a particular operator are translated to this by
// an overload of merge_patch_of, so that the executor needs no knowledge of operators.
struct MergePatch {
    std::string group, version, plural, ns, name;
    std::string json;
    std::string node;  // a node in the object's cluster; if it is unknown, the target's cluster is used
};
MergePatch merge_patch_of(const SetBootstrapNode& lead);
MergePatch merge_patch_of(const SetPartition& partition);
// In the order in which no Service ever loses a pod that it should keep.
std::vector<MergePatch> merge_patches_of(const SetIsolation& isolation);

// False for actions that only wait or read. They need no journal entry and no lock.
bool is_changing(const Action& action);

struct Step {
    std::string id;    // stable; used in events, journals and documentation: "hand-over" …
    std::string why;   // one sentence
    std::string node;  // empty if the step has several nodes, or none
    std::vector<Condition> before, after;
    Action action;
    std::vector<Action> undo;       // in this order; empty: there is nothing to undo
    std::vector<Condition> undone;  // hold again after the undo
    // If these hold, the step is skipped: it is unnecessary, or was done earlier.
    std::vector<Condition> already;
    int64_t timeout_ms = 5'000;  // timeout for `after`
    bool opens_window = false;   // from here on writers wait or are refused
    bool commits = false;        // the point of no return: later failures never cause an undo
    std::string achieved;        // a sentence that is true once it is done: "s1 forgot 10.0.0.7:26379"; may be empty
    bool essential = true;       // false: a failure stops and undoes nothing, but the result is incomplete
    bool best_effort = false;    // if not essential: nothing depends on the step, so a failure is only a warning
    bool reroutes = false;       // from here on new connections can reach the target, which is still a replica
};

// A replica's rank as a failover candidate, with the reasons.
struct Score {
    std::string node;
    bool eligible = false;
    int64_t points = 0;
    std::string why;
    std::vector<std::string> reasons;
};

// The state before a switch, which the proof of zero data loss compares with afterwards.
struct Baseline {
    std::string replid;                          // of the old master
    std::map<std::string, std::string> run_ids;  // by node
    int64_t sync_full = 0, sync_partial_ok = 0;  // of the target
    std::map<std::string, int64_t> keys;         // of the old master by db, for the report
};

// The writes that `node` has and `versus` lacks. `reason` explains an unknown count.
struct DivergentWrites {
    std::string node, versus;
    std::optional<int64_t> bytes = {}, writes = {};
    std::map<std::string, int64_t> commands = {}, prefixes = {};  // writes by command, and by key prefix
    bool whole = true;  // false: the limit was reached; `writes` and the file cover only the first ones
    std::string reason = {};
    std::string file = {};    // the saved writes, or the whole dataset (.rdb); empty: nothing was saved
    std::string replid = {};  // of the node when it was saved; only the journal has it
};

// Derived from a plan's engine, mode and nodes, so it is not stored.
enum class PlanKind : uint8_t {
    maintenance,       // no engine moves the master: a repair, or a change of settings, Sentinels or data
    migration,         // the same for the two instances of a migration
    planned_switch,    // a live master hands over to its replica
    migration_switch,  // the same, to the other instance
    emergency_switch,  // a replica replaces a failed master
};

struct Plan {
    PlanKind kind() const {
        const bool is_migration = !new_nodes.empty();
        if (engine.empty()) return is_migration ? PlanKind::migration : PlanKind::maintenance;
        if (mode == Mode::emergency) return PlanKind::emergency_switch;
        return is_migration ? PlanKind::migration_switch : PlanKind::planned_switch;
    }
    bool is_switch() const { return kind() != PlanKind::maintenance && kind() != PlanKind::migration; }
    bool is_hand_over() const { return kind() == PlanKind::planned_switch || kind() == PlanKind::migration_switch; }

    std::string command;  // failover, return-home, promote-replica …
    std::string instance, ns, system;
    std::string full_name() const { return ns.empty() ? instance : ns + "/" + instance; }
    std::string context;                 // of the kubeconfig; empty without Kubernetes
    std::vector<std::string> identity;   // see session/identity.h; empty on plain hosts and in older journals
    fleet::OtherSystem other;            // the second instance of a migration, if one of the two is in Kubernetes
    std::vector<std::string> new_nodes;  // the nodes of a migration's new instance
    // The old master's Services that a migration's switch cannot move. Writes through them fail afterwards.
    std::vector<std::string> unmoved_services;
    Mode mode = Mode::planned;
    std::string engine;    // failover-command | fenced | sentinel | sentinel-coordinated | sentinel-ahead | emergency;
                           // empty when only repairing
    std::string from, to;  // old and new master
    std::string replica;   // the replica to reattach to `to`; empty if the master changes
    std::string master;    // the master, if the change keeps it
    std::vector<std::string> others;
    std::vector<std::string> sentinels;  // those that monitor the master; all of them in a change of Sentinels
    // By node: every "host:port" that servers use for it. Replication links are resolved with these.
    std::map<std::string, std::vector<std::string>> addresses;
    std::string probe_key;  // written before the switch and checked after it; empty with --no-probe
    std::vector<Check> checks;
    std::vector<Score> candidates;
    std::vector<std::string> notes;     // for the user: what is not persistent, what an operator will do by itself
    std::string expected_outage;        // "for a few milliseconds; writers wait"
    std::optional<int64_t> loss_bound;  // bytes; 0 if planned, nullopt if an emergency's loss is unknown
    std::string loss_reason;            // what the loss consists of, or why it is unknown
    Baseline baseline;
    std::vector<DivergentWrites> unshared;  // when several masters are merged
    std::vector<Step> steps;
    // Alternatives from the point of no return on, if a Sentinel promotes another replica
    // (runner/other_choice.h).
    std::vector<Plan> instead;
    std::string wanted;  // in an alternative: the node that the user asked for
};

// The plan's SentinelFailover action, or nullptr.
const SentinelFailover* sentinel_failover_of(const Plan& plan);

// The same, but only if redisctl pauses the old master's writes during it.
const SentinelFailover* held_by(const Plan& plan);

// SET key 1 EX 600: the key expires even if redisctl is killed.
Words probe_words(const std::string& key);

// SENTINEL RESET of exactly this master: the command takes a glob pattern.
Words reset_words(const std::string& master);

// SENTINEL REMOVE, MONITOR and SET, without the login.
std::vector<Words> monitor_words(const Monitor& monitor);

// The commands that notify one Sentinel.
std::vector<Words> hello_commands(const NotifySentinels& notification, const NotifySentinels::Hello& word);

// The index of the first ReplacePod step, or the number of steps.
size_t replacement_index(const Plan& plan);

// The point of no return; nullptr: the plan has none.
const Step* commit_step(const Plan& plan);

// One line for each command, patch (as a kubectl command) or wait.
std::vector<std::string> lines_of(const Action& action);
std::string sentence_of(const Condition& condition);
std::string describe_settings(const std::map<std::string, std::string>& settings);  // "parallel-syncs 1, quorum 2"
// nullopt: the step does not wait, or has no time limit.
std::optional<Millis> longest_wait(const Step& step);

nlohmann::ordered_json to_json(const Plan& plan);
nlohmann::ordered_json to_json(const Action& action);
nlohmann::ordered_json to_json(const DivergentWrites& unshared);
// Errors: protocol, if this version cannot read the plan.
Result<Plan> plan_from_json(const nlohmann::ordered_json& json);
std::optional<DivergentWrites> divergent_writes_from_json(const nlohmann::ordered_json& json);

}  // namespace redisctl::changes
