// What is known about one Sentinel, and about the Sentinels of an instance as a group.
#pragma once

#include "base/finding.h"
#include "model/node_state.h"
#include "redis/sentinel_memory.h"
#include "redis/sentinel_view.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::model {

// What a Sentinel reports about the instance's master at the end of the measurements.
struct SentinelDetails {
    redis::SentinelMaster master;
    std::vector<redis::Remembered> replicas;
    Result<void> quorum;  // SENTINEL CKQUORUM
    std::optional<bool> tilt;
    Result<redis::SentinelMemory> memory;  // its own ID, and the other Sentinels that it knows
    std::string server, version;           // "valkey", "9.1.2"
};

enum class Standing {
    here,       // it belongs to the instance, and responds
    silent,     // it belongs to the instance, and does not respond
    ghost,      // nothing has that address, and the Sentinel gets no reply (a replica: see gone_after_ms)
    elsewhere,  // only the Sentinel reaches it
    crossed,    // it belongs to another instance
};

// A replica or another Sentinel in a Sentinel's lists.
struct ListedProcess {
    redis::Remembered reported;
    std::string address;  // "host:port", as the Sentinel reports it
    std::string node;     // a name, or "namespace/instance/node" in another instance; empty if unknown
    Standing standing = Standing::ghost;
    bool heard = false;               // the Sentinel has a recent reply from it
    bool is_stale_duplicate = false;  // model/duplicate_addresses.h
};

// One Sentinel compared with the others (model/sentinel_group.h).
struct GroupMember {
    std::optional<Error> error;  // why its lists are unknown
    std::string my_id;
    std::vector<ListedProcess> replicas, sentinels;
    std::optional<bool> quorum_ok;  // SENTINEL CKQUORUM
    std::string quorum_words;       // the text of that reply
    std::string watches;            // a node or an address; empty if it monitors no master of this instance
    bool on_master = false;         // that is Masters::expected
    // For a failover that it leads: the Sentinels that it counts, those that would vote for it, and how many must.
    int64_t voters = 0, votes = 0, needed = 0;
    std::vector<std::string> no_vote;  // why the others would not
    // First a quorum must report the master down. A Sentinel in TILT mode votes, but never reports that.
    int64_t agreeing = 0, quorum = 0;
    std::vector<std::string> tilted;
    bool has_candidate = false;             // it could promote a replica
    std::vector<std::string> no_candidate;  // why not, for each replica
};

struct SentinelGroup {
    std::optional<bool> can_fail_over;   // nullopt: no Sentinel responded
    std::vector<std::string> obstacles;  // why not
    std::vector<Finding> findings;
};

struct SentinelState : ProcessState {
    Fact<redis::SentinelView> view;

    // Derived by model/join.h.
    std::optional<redis::SentinelMaster> master;  // of the masters that it monitors, the one of this instance
    std::string master_node;                      // that master's node; empty if it is outside the instance

    GroupMember group;              // Depth::details and Depth::measurements
    Fact<SentinelDetails> details;  // from Depth::measurements on
    std::string hello_refusal;      // why it accepts no hello from redisctl; empty if it does, or was not asked

    const Error* error() const { return view ? nullptr : &view.error(); }
    bool leads_failover() const { return master && redis::is_failing_over(*master); }
    // The master's node, or else its address. Requires `master`.
    std::string named_master() const;
};

}  // namespace redisctl::model
