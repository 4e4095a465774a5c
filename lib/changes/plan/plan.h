// A switch as data: an ordered list of steps, each with what it does, what must hold before and after, and how it is
// undone. Dry run, executor, events, journal, resume, abort, documentation and the fault tests all read the same list.
// Plain values: no behaviour, no secrets, and a JSON form that reads back as the same plan.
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

// Where a password is found when it is needed; it stands in no plan. `node`: as we log in there, or its setting of this
// name; else a key of a Secret, or a file.
struct PasswordAt {
    std::string node = {}, setting = {}, secret = {}, key = {}, file = {};
};

// --- What must hold. Every one is read fresh from the server or the API. ---

struct RoleIs {
    std::string node, role;  // master | replica
};
// The process is the one that the plan was made for: a restarted one has lost its settings, maybe its data.
struct SameProcess {
    std::string node, run_id;
};
// A replica of exactly this master, by its history; its link up when `linked`.
struct Follows {
    std::string node, master;
    bool linked = true;
};
// A replica whose master is this address (parked at one where nobody lives).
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
// The master lists it as a replica, in whatever state: it has reached the master, and is let in.
struct ListedBy {
    std::string node, master;
};
// FAILOVER is under way there, or it is not.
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
// No pod of this name has this uid any more: the API server forgets it when its kubelet says that its processes are
// gone.
struct PodGone {
    std::string pod, uid;
};
// So many of these Sentinels name this node as the master, and are at no failover.
struct SentinelsName {
    std::vector<std::string> sentinels;
    std::string master, node;  // master: as they call what they watch
    int64_t needed = 0;
};
// This Sentinel knows the replica's priority by now; it asks every ten seconds.
struct SentinelSees {
    std::string sentinel, master, node;
    int64_t priority = 0;
};
// Each of these Sentinels has heard from the node that it is a replica; they ask every ten seconds.
struct SentinelsSeeReplica {
    std::vector<std::string> sentinels;
    std::string master, node;
};
// This Sentinel is at a failover of the master.
struct SentinelAtIt {
    std::string node, master;  // master: its name in Sentinel
};
// A Sentinel that could go on undisturbed: not in TILT mode, no failover of this master under way.
struct SentinelCalm {
    std::string node, master;  // master: its name in Sentinel
};
// It remembers all of these and hears them, by address or by id ("" is unknown), and where `quorum` CKQUORUM says yes.
struct SentinelKnows {
    std::string node, master;
    std::map<std::string, std::string> replicas, sentinels;  // "host:port" as Sentinels say it → id
    bool quorum = true;
};
// It remembers none of these addresses.
struct SentinelForgot {
    std::string node, master;
    std::vector<std::string> addresses;
};
struct SentinelWatches {
    std::string node, master, host;  // an empty host: no master of this name
    int64_t port = 0;
};
// As SENTINEL MASTERS says them: quorum, down-after-milliseconds, failover-timeout, parallel-syncs.
struct SentinelSettings {
    std::string node, master;
    std::map<std::string, std::string> settings;
};
// Is there a password at this place?
struct PasswordKept {
    PasswordAt password;
    bool kept = true;
};
struct SamePassword {
    PasswordAt one, other;
};
// Does the node accept a new connection that logs in with this password? One that wants none accepts none.
struct LogsIn {
    std::string node;
    PasswordAt password;
    bool accepted = true;
};
// The user default has one password, no second one and no third.
struct OnePassword {
    std::string node;
};
using Condition =
    std::variant<RoleIs, SameProcess, Follows, FollowsAddress, ListedBy, SettingIs, WritesRefused, HandsOver,
                 OffsetGapAtMost, SelectorIs, EndpointsAre, LabelIs, AnnotationIs, PodGone, SentinelsName, SentinelSees,
                 SentinelsSeeReplica, SentinelAtIt, SentinelCalm, SentinelKnows, SentinelForgot, SentinelWatches,
                 SentinelSettings, PasswordKept, SamePassword, LogsIn, OnePassword>;

// --- What is done. ---

// Commands to nodes, all nodes at once, those of one node in their order.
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
    std::string probe_key;  // written on the new master as soon as it takes writes; empty: none
    Send behind = {};       // sent right after the promotion: hellos for the Sentinels, REPLICAOF for old replicas
    int64_t pause_ms = 0;   // 0: FAILOVER alone, and later steps close the clients
    int64_t drain_ms = 0;   // longest wait, before FAILOVER, until the pause holds every active client
    int64_t proxy_ms = 0;   // longest wait, after FAILOVER, until a proxy has closed its sessions to the old master
};
// Closes the connections of applications to a node, after a delay.
struct CloseClients {
    std::string node;
    int64_t after_ms = 0;
};
// Ends a FAILOVER that is still under way: writes are held until the replica has said that it was not promoted.
struct TakeBack {
    std::string from, to, host;
    int64_t port = 0;
};
// SENTINEL FAILOVER on one Sentinel, which then promotes a replica: watched until `to` is the master, or the Sentinel
// has given up.
struct SentinelFailover {
    std::string sentinel, master;     // master: as it calls what it watches
    std::string from, to;             // from: fenced until then; empty: it is dead
    std::vector<std::string> others;  // that must not be the ones
    std::string probe_key;            // as of HandOver
    // Valkey 9: that Sentinel is elected, and tells `from` to hold all writes and to hand over (FAILOVER TO); `to` is
    // sent REPLCONF GETACK * meanwhile, as of HandOver.
    bool coordinated = false;
    // So long the writes may be refused or held; 0: nobody's are. Then the hand-over is taken back, or the Sentinel is
    // told to forget the failover. With `refuse` they are held by a pause of ours that is twice as long, and would end
    // by itself: after this time it becomes a fence, `refuse` is sent to `from`.
    int64_t held_ms = 0;
    std::vector<Words> refuse = {};
    // What keeps it from the others. An operator sets it back at any time, and the Sentinel asks for it once more
    // before it chooses: so it is said again and again until then.
    Send keep = {};
};
// Waits until most of these Sentinels name the node. Only in journals of released versions; TellSentinels replaces it.
struct SentinelsAgree {
    static constexpr int64_t tries = 4;  // times `patience_ms`
    std::vector<std::string> sentinels;
    std::string master, node;
    std::vector<std::string> addresses;  // of the node
    int64_t patience_ms = 5'000;
};
// Sends each Sentinel the hello that a peer would send after a failover (redis src/sentinel.c sentinelPublishCommand,
// sentinelProcessHelloMessage), until it names the node. A Sentinel accepts a higher epoch than its own, keeps all its
// settings, and publishes +switch-master. A hello in its own epoch changes nothing.
struct TellSentinels {
    struct Word {
        std::string sentinel;
        std::string by_host;  // by_…: the sender, a peer as this Sentinel lists it; empty: it knows no peer
        int64_t by_port = 0;
        std::string by_id;
        std::string from_host;  // the master that this Sentinel names so far
        int64_t from_port = 0;
        std::string host;  // the node as this Sentinel lists it; empty: it is only asked, and gets no hello
        int64_t port = 0;
    };
    std::vector<Word> words;
    std::string master, node;  // master: its name in Sentinel
    int64_t epoch = 0;
    bool all = false;  // each must accept it; otherwise a majority is enough, which informs the rest
    int64_t timeout_ms = 5'000;
    std::vector<std::string> addresses = {};  // other "host:port" of the node
    int64_t stable_ms = 0;                    // for so long afterwards, a Sentinel that reverts is corrected
};
// REPLICAOF NO ONE, and the probe right behind it.
struct Promote {
    std::string node, probe_key;
};
// Wait until the replica has applied all that the master wrote, twice in a row. once: for a moment is enough, because
// min-replicas-to-write does not stop everything (PUBLISH; EVAL before 7.0).
struct CatchUp {
    std::string master, replica;
    int64_t timeout_ms = 3'000;
    bool once = false;
};
struct PatchSelector {
    std::string service;
    std::map<std::string, std::string> from, to;
};
struct AwaitEndpoints {
    std::string service, pod;
    int64_t settle_ms = 0;
};
struct PatchLabel {
    std::string pod, key, from, to;  // empty: absent
};
// Annotations of a Service; an empty value removes one.
struct Annotate {
    std::string service;
    std::map<std::string, std::string> values;
};
// Write a key that nobody uses, until it is acknowledged; then wait until so many replicas have it.
struct WriteProbe {
    std::string node, key;
    int64_t replicas = 0;
    int64_t timeout_ms = 5'000;
};
// Write a key through a Service's own address, on a connection of its own, until it is found on the node.
struct ServiceProbe {
    std::string service, address, node, key;  // address: "host:port"
    int64_t timeout_ms = 2'000;
};
// Wait for the conditions behind; nothing is sent.
struct Wait {
    int64_t timeout_ms = 5'000;
};
// Wait until a new replica has all data, for as long as somebody sends it any. Without a sign for so long nobody does.
struct AwaitCopy {
    std::string node;
    int64_t silent_ms = 10'000;
};
// The Spotahome operator makes all nodes of this RedisFailover follow one outside (spec.bootstrapNode); with an empty
// host it sees to a master among them again.
struct LeadOperator {
    std::string ns, failover, host;
    int64_t port = 0;
    bool sentinels = false;  // these watch the one outside too
    std::string node = {};   // one of its own: it tells the cluster
};
// Delete the pod of this uid, so that its process is gone for certain.
struct DeletePod {
    std::string pod, uid;
};
// What one master wrote and the other lacks, read from its backlog (PSYNC) and saved to a file that redis-cli --pipe
// can replay. Where the backlog does not hold all of it, and with `all` in any case, everything that the master holds
// is saved, as an RDB in the folder of that file. `must`: without that nothing goes on.
struct SaveUnshared {
    std::string node, versus, file;
    int64_t max_bytes = 64 << 20, timeout_ms = 60'000;
    bool must = false, all = false;
    // The last byte that both have. A replica that was made a master to be read cannot tell any more.
    std::optional<int64_t> shared = {};
};
// A Sentinel watches this master from now on, in one go. Its login is login_for_sentinels(auth_of), which is read
// when it is needed and is stored in no plan.
struct Monitor {
    std::string node;
    std::vector<std::string> forget;  // names that it watches and is not to watch any more: SENTINEL REMOVE
    std::string master, host;
    int64_t port = 0;
    std::map<std::string, std::string> settings;  // SENTINEL SET, and the quorum
    std::string auth_of;                          // a Redis node's name
};
// The node logs in at its master, masteruser and masterauth, as we log in at `of`; empty: it does not log in. The
// password is read when it is needed, and stands in no plan.
struct LogInAs {
    std::string node, of;
};
// A new password is kept at this place: the one of a file, "-" for stdin, or one that is made. In a Secret it stands
// beside the one that is used, which is kept under `before`, and the time under `since`.
struct KeepPassword {
    PasswordAt at;
    std::string from;
    std::string used, before, since;  // keys of that Secret
};
// As Send; "…" in a word stands for the password.
struct SendPassword {
    static constexpr std::string_view blank = "…";
    std::vector<Send::To> to;
    PasswordAt password;
    PasswordAt spared = {};  // refused where it is this one: it is still needed to log in
};
// These ACL users are made on other nodes as `from` has them. Their hashes are read then, and stand in no plan.
struct CopyUsers {
    std::string from;
    std::vector<std::string> users, to;
    Words more_rules = {};
};
// Keys of a Secret get the value of other ones; from an empty one: the key is removed.
struct CopyKeys {
    std::string secret;
    std::map<std::string, std::string> to_from;
};
using Action = std::variant<Wait, Send, HandOver, TakeBack, SentinelFailover, SentinelsAgree, TellSentinels, Promote,
                            CatchUp, PatchSelector, AwaitEndpoints, PatchLabel, Annotate, WriteProbe, ServiceProbe,
                            DeletePod, SaveUnshared, Monitor, LogInAs, KeepPassword, SendPassword, CopyKeys, AwaitCopy,
                            LeadOperator, CopyUsers, CloseClients>;

// Does it change anything? What only waits needs no journal and no lock.
bool is_changing(const Action& action);

struct Step {
    std::string id;    // stable: names in events, journal, documentation: "route-services", "hand-over" …
    std::string why;   // one sentence
    std::string node;  // where; empty when it is at several places or none
    std::vector<Condition> before, after;
    Action action;
    std::vector<Action> undo;       // in this order; empty: there is nothing to undo
    std::vector<Condition> undone;  // hold again after the undo
    // When these hold the step is not needed any more (and was perhaps done): it is passed over.
    std::vector<Condition> already;
    int64_t patience_ms = 5'000;  // for `after`
    bool opens_window = false;    // from here on writers wait or are refused
    bool commits = false;         // the point of no return: with this done, the rest is finished, never undone
    std::string achieved;         // a sentence that is true once it is done: "s1 forgot 10.0.0.7:26379"; may be empty
    bool essential = true;        // false: failing is a warning in the report; the switch itself stands
};

// How many points a replica got and why, best first.
struct Score {
    std::string node;
    bool eligible = false;
    int64_t points = 0;
    std::string why;
    std::vector<std::string> reasons;
};

// What the proof of zero loss compares with afterwards (protocols: replid, offsets, counters before the switch).
struct Baseline {
    std::string replid;                          // of the old master
    std::map<std::string, std::string> run_ids;  // by node
    int64_t sync_full = 0, sync_partial_ok = 0;  // of the target
    std::map<std::string, int64_t> keys;         // of the old master by db, for the report
};

// What one node has and another lacks. Nullopt: unknown, then `reason` says why.
struct DivergentWrites {
    std::string node, versus;
    std::optional<int64_t> bytes, writes;
    std::map<std::string, int64_t> commands, prefixes;  // writes by name, and by the beginning of their key
    bool whole = true;  // false: more than the limit; `writes` and the file are the first of them
    std::string reason;
    std::string file;  // where they were saved, or all that the node held, when it is an .rdb; empty: nowhere
};

struct Plan {
    std::string command;  // failover, return-home, promote-replica …
    std::string instance, ns, system;
    std::string full_name() const { return ns.empty() ? instance : ns + "/" + instance; }
    std::string context;  // of the kubeconfig; empty without Kubernetes
    fleet::OtherSystem other;  // where two systems are one for this plan, and one of them is in Kubernetes
    std::vector<std::string> new_nodes;  // of a migration: those of the new system
    Mode mode = Mode::planned;
    std::string engine;    // failover-command | fenced | sentinel | sentinel-coordinated | sentinel-ahead | emergency;
                           // empty when only repairing
    std::string from, to;  // old and new master
    std::string replica;   // the one that is attached to `to` again; empty: the change is about the master
    std::string master;    // where no master changes: the one that there is, before and after
    std::vector<std::string> others;
    std::vector<std::string> sentinels;  // that watch it; where the change is about them: all of them
    // By node: every "host:port" by which servers call it; what follows what is read with these.
    std::map<std::string, std::vector<std::string>> addresses;
    std::string probe_key;  // written before the switch, looked for afterwards; empty with --no-probe
    std::vector<Check> checks;
    std::vector<Score> candidates;
    std::vector<std::string> notes;     // sentences for people: what is volatile, what a system will do by itself
    std::string expected_outage;        // "for a few milliseconds; writers wait"
    std::optional<int64_t> loss_bound;  // bytes: 0 planned; an emergency's is nullopt where it cannot be known
    std::string loss_reason;            // why it is unknown, or what it is made of
    Baseline baseline;
    std::vector<DivergentWrites> unshared;  // when masters are brought together
    std::vector<Step> steps;
    // From the point of no return on, where a Sentinel promotes another one than `to` (other_choice.h).
    std::vector<Plan> instead;
    std::string wanted;  // in those: the node that the user named, which `to` is not
};

// Where a Sentinel promotes; nullptr: in no step of it.
const SentinelFailover* sentinel_failover_of(const Plan& plan);

// Where a Sentinel promotes while a pause of ours holds the old master's writes; nullptr: in no step of it.
const SentinelFailover* held_by(const Plan& plan);

// SET key 1 EX 600: it goes away by itself, whatever becomes of us.
Words probe_words(const std::string& key);

// REMOVE, MONITOR and SET as they are sent, all but the password.
std::vector<Words> monitor_words(const Monitor& monitor);

// The commands that notify one Sentinel.
std::vector<Words> hello_commands(const TellSentinels& tell, const TellSentinels::Word& word);

// The point of no return; nullptr: the plan has none.
const Step* commit_step(const Plan& plan);

// spec.bootstrapNode as JSON; "null": there is none.
std::string bootstrap_node(const LeadOperator& lead);

// The exact words per node, patches as kubectl would take them, waits in words; one line each.
std::vector<std::string> lines_of(const Action& action);
std::string sentence_of(const Condition& condition);
// nullopt: it does not wait, or for as long as its servers take.
std::optional<Millis> longest_wait(const Step& step);

nlohmann::ordered_json to_json(const Plan& plan);
nlohmann::ordered_json to_json(const Action& action);
nlohmann::ordered_json to_json(const DivergentWrites& unshared);
nlohmann::ordered_json to_json(const Condition& condition);
// Errors: protocol, when a journal's text is no plan of this version.
Result<Plan> plan_from_json(const nlohmann::ordered_json& json);

}  // namespace redisctl::changes
