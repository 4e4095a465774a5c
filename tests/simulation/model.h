// A master, its replicas, their Sentinels, their Services and a writer on every master, in virtual time. The Sentinels
// always agree with each other, and a pod keeps its address. Nodes are numbered; node 0 starts as the master.
#pragma once

#include "base/time.h"
#include "changes/plan/plan.h"
#include "redis/value.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace redisctl::simulation {

inline constexpr size_t node_count = 3;  // the guard's trials also draw other sizes
inline constexpr int64_t redis_port = 6379, sentinel_port = 26379;

enum class Platform : uint8_t { hosts, hosts_with_sentinels, kubernetes, kubernetes_with_sentinels };
enum class Persistence : uint8_t { rdb, aof };
enum class RestartWith : uint8_t { nothing, older_file, all_data };
enum class Writer : uint8_t { on_every_master, on_routed_master, idle };
// Counters, queues and streams change the data without adding keys.
enum class KeyCount : uint8_t { growing, constant, falling };

// Each range of 100,000 seeds has the next KeyCount. From the second on, volumes are also lost and restored.
inline constexpr unsigned long seeds_per_workload = 100'000;
inline KeyCount key_count_of_seed(unsigned long seed) {
    return static_cast<KeyCount>(seed / seeds_per_workload % 3);
}

using Writes = std::vector<int>;  // ascending IDs

inline constexpr int replication_ping = 0;  // in place of a write's ID

struct StreamEntry {
    int write = replication_ping;
    int64_t end_offset = 0;
    TimePoint added_at{};
};

// The entry as it is sent to replicas.
std::string stream_bytes(int write);

struct DataFile {
    Writes writes;
    std::string replid;  // empty if the file has no replication history; only a start hook knows that of an AOF
    int64_t offset = 0;
    std::string replid2 = {};
    int64_t shared_with_replid2 = 0;
    int64_t recent_ping_bytes = 0;  // since the start hook last recorded the offset
    bool is_of_master = false;
};

// Since the start of the process.
struct Counters {
    size_t keys_loaded = 0, writes_run = 0, full_resyncs = 0, partial_resyncs = 0;
    int64_t bytes_replicated = 0;
};

// The variables of harden/start_hook.sh.
struct StartHook {
    bool is_running = false, has_resynced = false, delays_readiness = false;
    std::string following, source_run_id;
    Writes previous;  // of the data files at the start
    TimePoint polled_at{}, progress_at{};
    std::optional<TimePoint> selected_since;
};

struct Node {
    std::string run_id, replid, replid2;
    std::string master, master_in_file;  // a host; empty: it is a master
    std::string failover_to;
    std::string left_master;  // the run ID of the master whose working link it closed last
    TimePoint left_at{};
    std::map<std::string, std::string> settings = {
        {"min-replicas-to-write", "0"}, {"min-replicas-max-lag", "10"}, {"replica-priority", "100"}};
    Writes writes;
    std::string switch_record;
    DataFile file;
    Counters counters;
    int64_t offset = 0, shared_with_replid2 = 0;
    std::optional<int64_t> backlog_start;  // without a backlog, writes do not move the offset
    std::vector<StreamEntry> backlog;
    bool has_cached_master = false;  // it can ask for a partial resync
    bool link_up = false;
    bool is_promoted_by_reset = false;  // its start hook has obeyed a reset selector
    size_t connected_to = 0;            // where its last connection has led
    int password = 0, second_password = 0, masterauth = 0;
    StartHook hook;
    int pod_generation = 0;
    std::optional<TimePoint> full_resync_at, link_lost_at;
    TimePoint connects_at{}, follows_since{}, last_ping{};
    TimePoint down_until{}, hung_until{}, paused_until{}, stalled_until{}, failover_until{}, loading_until{};
    TimePoint cut_until{};  // its worker is partitioned: it runs, but only its own clients reach it
    TimePoint started{}, master_since{}, last_heard_master{}, last_acknowledgement{};

    bool is_master() const { return master.empty(); }
    bool is_down() const { return SteadyClock::now() < down_until; }
    bool is_running() const { return !is_down() && SteadyClock::now() >= hung_until; }
    bool is_cut_off() const { return SteadyClock::now() < cut_until; }
    bool responds() const { return is_running() && !is_cut_off(); }
    bool is_loading() const { return SteadyClock::now() < loading_until; }
    // As its master counts it.
    int64_t lag_seconds() const {
        return responds() ? 0
                          : std::chrono::floor<std::chrono::seconds>(SteadyClock::now() - last_acknowledgement).count();
    }
    bool accepts(int sent) const { return sent == password || sent == second_password; }
};

struct Sentinels {
    size_t master = 0;
    size_t preferred = 2;  // wins an election among equal replicas
    Millis down_after{5'000};
    int64_t epoch = 0;
    bool has_elected = false;
    std::optional<TimePoint> forced_failover_at;
    TimePoint last_reply{}, last_seen_as_master{}, last_switch{};
};

struct Service {
    std::string pod;
    std::map<std::string, std::string> annotations;
    TimePoint patched_at{};
    std::string stale_pod = {};  // in its endpoints, while the controller has not followed the selector

    const std::string& routed_pod() const { return stale_pod.empty() ? pod : stale_pod; }
};

struct Pod {
    bool has_hooks = false, is_missing = false;
    int revision = 0;
    std::optional<TimePoint> deleted_at;
    TimePoint cut_since{};
    bool has_crashed = false, has_lost_power = false, was_replica = false;  // at its last stop
    Writes saved = {};                                                      // by its start hook
    std::vector<std::string> log = {};                                      // of its last start
};

// One StatefulSet with volumes, as in sb-helm-charts.
struct Release {
    bool is_hardened = false;  // in the deployed values
    bool has_guard = false, is_scaled_to_zero = false;
    bool has_old_hook = false;  // version 3, which takes a connected replica for a current one
    int revision = 0, password = 0;
    Millis attach_time{0}, load_time{0};
    Millis start_hook_timeout{30'000};
    std::vector<Pod> pods = {};
};

// What the clients of a Release have seen.
struct Ledger {
    Millis downtime{0};
    std::map<int, TimePoint> written_at;
    std::set<int> replicated;
};

inline constexpr const char* master_service = "redis-master";

int64_t unix_seconds(TimePoint time);
std::string host_of(size_t node);
// nullopt: no node has this IP or DNS name.
std::optional<size_t> node_at(const std::string& host);

class Model {
  public:
    explicit Model(Platform where, size_t size = node_count);

    // model.cpp: what happens without redisctl.
    void advance(Millis duration);
    void hang(size_t node, Millis duration);
    void write(size_t index, size_t count);
    void save(size_t index);
    DataFile snapshot(size_t index) const;  // of its volume
    void restart(size_t index, RestartWith data, Millis downtime);
    void promote_by_hand(size_t node);
    void force_sentinel_failover();

    // release.cpp: the StatefulSet controller and the kubelet. They require a Release.
    void install(Release values);
    void terminate(size_t index);
    void crash(size_t index, Millis downtime);
    // The machine is back after a power loss. Its AOF lacks the `unsynced` writes.
    void boot(size_t index, const Writes& unsynced);
    // The pod must be stopped. An empty file stands for a new volume.
    void replace_volume(size_t index, DataFile file);
    void stop_api_server(Millis duration);
    void patch_service(const std::string& name, const std::string& pod);
    bool is_ready(size_t index) const;
    bool is_worker_not_ready(size_t index) const;
    bool is_rolled_out() const;

    // replication.cpp: roles, links and resyncs.
    // Where a new connection to this host leads, and where the node's present or next link does.
    std::optional<size_t> resolve(const std::string& host) const;
    std::optional<size_t> source_of(const Node& node) const;
    void follow(Node& node, const std::string& host);
    static void drop_link(Node& node);
    // What any PSYNC that needs a full resync does to its source.
    void begin_full_resync(Node& source);

    // commands.cpp: what redisctl does. A command that does harm is recorded as a violation.
    void begin_request() { requests_++; }
    redis::Value node_command(size_t index, const changes::Words& words);
    redis::Value sentinel_command(size_t index, const changes::Words& words);
    void delete_pod(size_t index);
    // These writes are saved, or the user has agreed to lose them.
    void mark_expendable(const Writes& writes) { expendable_.insert(writes.begin(), writes.end()); }
    bool is_expendable(int id) const { return expendable_.contains(id); }

    // info.cpp
    std::string info(size_t index, const std::string& section) const;
    std::string describe() const;
    size_t keys_of(const Writes& writes) const;

    // hooks.cpp: the name of the start hook's connection; empty if it has none.
    std::string announcement(size_t index) const;

    bool in_kubernetes() const;
    bool is_sentinel_down(size_t index) const { return in_kubernetes() && nodes.at(index).is_down(); }
    std::vector<size_t> masters() const;  // those that respond
    size_t linked_replicas(size_t master) const;
    size_t good_replicas(size_t master) const;  // for min-replicas-to-write
    bool accepts_writes(size_t index) const;
    size_t selected() const;  // by the endpoints of the master's Service

    Platform platform;
    Persistence persistence = Persistence::aof;
    Writer writer = Writer::on_every_master;
    KeyCount key_count = KeyCount::growing;
    size_t initial_keys = 0;  // up to these, every write adds a key
    Millis full_resync_time{2'000};
    Millis slow_save_time{0};  // added to that, for redisctl's own copy of a dataset
    bool is_store_silent = false;
    TimePoint locked_by_user_until{};
    bool is_locked_by_guard = false;
    std::function<void()> renew_lease = [] {}, after_tick = [] {};
    Millis start_time{0};  // added to each restart: for a volume to attach, and for the data to load
    Millis ping_period{10'000};
    std::map<size_t, Millis> delays;  // by replica: it receives each write that much later
    TimePoint api_down_until{};
    // A refused replica tries again at a random time within this. Each request of redisctl takes 1 ms.
    Millis longest_retry{0};
    std::minstd_rand retry_random;
    std::set<size_t> masters_to_replace;  // by the running plan, with the user's consent
    std::vector<Node> nodes;
    std::vector<Writes> acknowledged;
    std::vector<size_t> workers;  // of each node
    std::optional<Sentinels> sentinels;
    std::optional<Release> release;
    Ledger ledger;
    std::map<std::string, Service> services;
    std::map<std::string, std::string> configured;  // the settings with which a node restarts
    std::multimap<TimePoint, std::function<void(Model&)>> later;
    bool forbids_two_writers = false;
    // Accepts what docs/guard.md lists as limits. No pair of faults in a main setup needs that.
    bool has_many_faults = false;
    bool is_selector_reset = false;  // by a deployment, and not repaired yet
    std::set<std::string> violations;

  private:
    std::string new_id() { return std::to_string(++last_id_); }
    void promote(Node& node);
    void disconnect_replicas_of(const Node& source);
    void connect(Node& node, Node& source);
    void finish_full_resync(Node& node, const Node& source);
    void replicate(Node& node);
    void receive_stream(Node& node, const Node& source, TimePoint sent_until);
    static void feed_stream(Node& node, int id);
    bool has_writer(size_t index) const;
    void ping_replicas(size_t index);
    DataFile current_file(size_t index) const;
    std::string start_role(size_t index) const;
    void continue_failover(Node& node);
    void check_writers();
    void run_sentinels();
    bool elect();
    void note_change() { changed_at_request_ = requests_; }
    // No check can see what happens between its reads and the command that follows them.
    bool has_just_changed() const { return requests_ - changed_at_request_ <= 2; }

    void run_release(Millis tick);
    void start_server(size_t index, Millis downtime);
    void stop_pod(size_t index);

    // hooks.cpp
    struct Peers;
    bool does_stop_hook_wait(size_t index) const;
    void run_start_hook(size_t index);
    Peers read_peers(size_t index) const;
    void begin_start_hook(size_t index);
    void become_master(size_t index);
    void finish_start_hook(size_t index);

    void receive_hello(const std::string& hello);
    void replicaof(size_t index, const std::string& host);
    void check_promotion(size_t index);
    bool has_only_copy(size_t index, const Writes& elsewhere) const;

    std::set<int> expendable_;
    int last_id_ = 0, requests_ = 0, changed_at_request_ = -10;
};

// Every trial starts at the same virtual time, so that a prepared model can be copied.
void set_virtual_time(TimePoint now);

}  // namespace redisctl::simulation
