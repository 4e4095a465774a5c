// What the user asked a switch to be.
#pragma once

#include "base/time.h"
#include "changes/plan/check.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::failover {

// Checks and plans are written in the terms of the change engine.
using namespace changes;

struct SwitchOptions {
    static constexpr Millis default_timeout{3'000};  // the planner adds the network's share to it

    std::string promote;                 // a node's name; empty: the best candidate
    std::vector<std::string> avoid;      // nodes' names, or "k8s-node/NAME"
    std::string from;                    // guard for CI: the master must be this node; empty: any
    std::string failed;                  // do nothing unless this node is the master and has failed; empty: any
    std::string engine;                  // of a planned switch, as plan.h names them; empty: the planner picks
    std::vector<std::string> overrides;  // names of checks
    bool accept_data_loss = false;       // an emergency is allowed
    bool delete_old_pod = false;         // an emergency: the dead master's pod is deleted before the promotion
    // An emergency: who lost its master before this has old data, and is not promoted; nullopt: however old.
    std::optional<TimePoint> linked_since;
    std::map<std::string, TimePoint> linked_at;  // when the caller last saw each replica connected
    bool planned_only = false;                   // switchover: refuse when the master is dead
    bool emergency_only = false;                 // a guard: nothing is done when the master answers
    bool postpones_saves = false;                // a guard: see postponed_saves.h
    std::vector<std::string> left_out;           // a guard: fenced second masters, which a planned switch disregards
    std::set<std::string> saved_replids;         // a guard: see Proposal::saved_replids
    bool to_home = false;                        // return-home: `promote` is the pod that the chart makes the master
    bool is_part = false;                        // of a larger change, which replaces the pods itself
    bool returns_home = false;                   // that change ends with the initial master as the master
    bool hold = false;                           // where a Sentinel makes it: writes wait for it, and are not refused
    bool probe = true;                           // write a probe key before and after
    bool through_services = false;  // and through the moved Services: their addresses can be reached from here
    bool move_services = true;
    bool one_host = false;   // one Redis was named, and nobody else: a dead master's other replicas may be unknown
    bool only_plan = false;  // a dry run: nobody waits for what Sentinels are at
    bool waited = false;     // it was waited for already
    Millis timeout = default_timeout;  // of the hand-over itself: FAILOVER … TIMEOUT, or the wait for equal offsets
    Millis settle{1'200};              // after the endpoints moved, for kube-proxy on other nodes
    // For a report, which has not observed what some checks need.
    bool (*skips_check)(const changes::Check&) = nullptr;
};

}  // namespace redisctl::failover
