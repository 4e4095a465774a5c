// A master, two replicas, their Sentinels, their Services and a writer on every master, in virtual time. The Sentinels
// always agree with each other. Nodes are numbered; node 0 starts as the master.
#pragma once

#include "base/time.h"
#include "changes/plan/plan.h"
#include "redis/value.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::simulation {

inline constexpr size_t node_count = 3;
inline constexpr int64_t redis_port = 6379, sentinel_port = 26379;

enum class Platform : uint8_t { hosts, hosts_with_sentinels, kubernetes };

using Writes = std::vector<int>;  // ascending IDs; their number is the offset

struct Node {
    std::string run_id, replid, replid2;
    std::string master, master_in_file;  // a host; empty: it is a master
    std::string failover_to;
    std::map<std::string, std::string> settings = {
        {"min-replicas-to-write", "0"}, {"min-replicas-max-lag", "10"}, {"replica-priority", "100"}};
    Writes writes;
    std::string switch_record;
    size_t shared_with_replid2 = 0;
    bool link_up = false;
    int pod_generation = 0;
    std::optional<TimePoint> full_resync_at;
    TimePoint down_until{}, hung_until{}, paused_until{}, stalled_until{}, failover_until{};
    TimePoint started{}, master_since{}, last_heard_master{};

    bool is_master() const { return master.empty(); }
    bool is_down() const { return SteadyClock::now() < down_until; }
    bool responds() const { return !is_down() && SteadyClock::now() >= hung_until; }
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
};

std::string host_of(size_t node);
// nullopt: no node has this IP or DNS name.
std::optional<size_t> node_at(const std::string& host);

class Model {
  public:
    explicit Model(Platform where);

    // model.cpp: what happens without redisctl.
    void advance(Millis duration);
    void hang(size_t node, Millis duration);
    void restart(size_t node, bool keeps_data, Millis downtime);
    void promote_by_hand(size_t node);
    void force_sentinel_failover();

    // commands.cpp: what redisctl does. A command that does harm is recorded as a violation.
    void begin_request() { requests_++; }
    redis::Value node_command(size_t index, const changes::Words& words);
    redis::Value sentinel_command(size_t index, const changes::Words& words);
    void delete_pod(size_t index);
    // These writes are saved, or the user has agreed to lose them.
    void mark_expendable(const Writes& writes) { expendable_.insert(writes.begin(), writes.end()); }

    std::vector<size_t> masters() const;  // those that respond
    size_t linked_replicas(size_t master) const;
    bool accepts_writes(size_t index) const;

    Platform platform;
    std::array<Node, node_count> nodes;
    std::array<Writes, node_count> acknowledged;
    std::optional<Sentinels> sentinels;
    std::map<std::string, Service> services;
    std::set<std::string> violations;

  private:
    std::string new_id() { return std::to_string(++last_id_); }
    void promote(Node& node);
    void replicate(Node& node);
    void continue_failover(Node& node);
    void run_sentinels();
    bool elect();
    void note_change() { changed_at_request_ = requests_; }
    // No check can see what happens between its reads and the command that follows them.
    bool has_just_changed() const { return requests_ - changed_at_request_ <= 2; }

    std::string info(size_t index, const std::string& section) const;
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
