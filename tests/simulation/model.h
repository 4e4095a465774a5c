// A master, two replicas, their Sentinels, a Service and a writer, in virtual time. Replication has no lag, and the
// Sentinels always agree with each other.
#pragma once

#include "base/time.h"
#include "changes/plan/plan.h"
#include "redis/value.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::simulation {

// A node's name is also its host name.
inline constexpr int64_t redis_port = 6379;

struct Node {
    std::string run_id, replid, replid2;
    std::string master, master_in_file;  // empty: it is a master
    std::string failover_to;
    std::string min_replicas = "0";
    std::vector<int> writes;  // ascending; their number is the offset
    size_t shared_with_replid2 = 0;
    bool link_up = false, was_restarted = false;
    TimePoint down_until{}, hung_until{}, paused_until{}, failover_until{}, master_since{};

    bool is_down() const { return SteadyClock::now() < down_until; }
    bool responds() const { return !is_down() && SteadyClock::now() >= hung_until; }
};

struct Sentinels {
    std::string preferred;  // wins an election if it is eligible
    std::string master = "m";
    int64_t epoch = 0;
    bool has_elected = false;
    TimePoint last_reply{}, last_seen_as_master{};
};

class Model {
  public:
    // Node m is the master of a and b.
    explicit Model(std::optional<Sentinels> group);

    void advance(Millis duration);
    void begin_request() { requests_++; }
    // Runs a command of redisctl, and records a violation if it does harm.
    redis::Value command(const std::string& name, const changes::Words& words);

    void hang(const std::string& name, Millis duration);
    void restart(const std::string& name, bool keeps_data, Millis downtime);
    void promote_by_hand(const std::string& name);

    std::vector<std::string> masters() const;  // those that respond
    // No check can see what happens between its reads and the command that follows them.
    bool has_just_changed() const { return requests_ - changed_at_request_ <= 2; }

    std::map<std::string, Node> nodes;
    std::optional<Sentinels> sentinels;
    std::string selected_pod = "m";
    std::set<std::string> violations;

  private:
    std::string new_id() { return std::to_string(++last_id_); }
    void promote(Node& node);
    void replicate(Node& node);
    void continue_failover(Node& node);
    void run_sentinels();
    void elect();
    void receive_hello(const std::string& hello);
    void replicaof(const std::string& name, const std::string& host);

    int last_id_ = 0, requests_ = 0, changed_at_request_ = -10;
};

}  // namespace redisctl::simulation
