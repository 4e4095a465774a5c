// What a failover does about one observation of the instance. Pure.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "model/instance_state.h"
#include "promotion/election.h"
#include "promotion/failed_master.h"
#include "promotion/switch_plan.h"
#include "recovery/replica_recovery.h"

#include <map>
#include <set>
#include <string>
#include <variant>

namespace redisctl::failover {

namespace decision {

struct NothingToDo {
    std::string note = {};  // for the user
};

struct Refuse {
    Error why;
};

// The Sentinels have replaced the failed master by masters.current since the command started.
struct AlreadyReplaced {};

// Pause, and observe again.
struct Retry {
    enum class Reason {
        recent_contact,
        replication_ping,
        election,
        sentinels_converge,
        stale_name,
        replica_restart,
        other_restarts
    };
    Reason reason;
    std::string note;  // for the user, the first time
};

struct AwaitSentinels {
    Awaited awaited;
};

// Run it, and observe again.
struct RecoverReplicas {
    ReplicaRecovery recovery;
};

struct Execute {
    Plan plan;  // its checks may still refuse it
};

}  // namespace decision

using Decision = std::variant<decision::NothingToDo, decision::Refuse, decision::AlreadyReplaced, decision::Retry,
                              decision::AwaitSentinels, decision::RecoverReplicas, decision::Execute>;

// What the command has seen and done so far.
struct SwitchProgress {
    Millis elapsed{0};
    std::string first_master = {};  // the first one that was observed, live or failed
    std::string failed_master = {};
    std::map<decision::Retry::Reason, Millis> first_retry = {};  // `elapsed` at that time
    std::set<std::string> recovery_steps = {};  // those of the recoveries so far, none of which is repeated
    bool may_recover = true;
};

// What has happened to the failed master: "is down".
const char* failure_of_master(const InstanceState& state);

// The silent master that the state shows to be in need of a successor; empty if there is none.
std::string failed_master_in(const InstanceState& state, const SwitchOptions& options);

// Errors: usage and not_found for the options; the nodes' error if all of them deny access.
Result<Decision> decide(const InstanceState& state, const SwitchRequest& request, const SwitchProgress& progress);

// Removes the nodes of options.left_out from the state, if they still are fenced masters. Call it before decide().
void leave_out_fenced_masters(InstanceState& state, const SwitchOptions& options);

}  // namespace redisctl::failover
