// Finds what is wrong with an instance's replication. Pure. The diagnosis names the survivor, which stays or becomes
// the master, and what must change on the other nodes. heal_planner.h turns it into a plan.
#pragma once

#include "changes/executor/switch_record.h"
#include "changes/plan/check.h"
#include "changes/plan/journal.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "promotion/switch_options.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::heal {

using namespace failover;

// What the diagnosis needs besides the instance state.
struct HealInput {
    std::string keep;                               // the node that the user chose with --keep
    std::vector<DivergentWrites> divergent_writes;  // of each master against each node that may replace it
    std::vector<Recorded> journals;                 // of this instance, newest first
    std::vector<std::string> paused;                // masters that hold writes back with CLIENT PAUSE
    std::optional<SwitchRecord> record = {};        // of an unfinished switch, from any machine
    bool record_is_running = false;
};

// The nodes between which only the user can choose.
struct OpenChoice {
    std::vector<std::string> nodes;
    std::string why_best;  // empty unless the first node is recommended
};

struct Diagnosis {
    std::string survivor;                  // empty if none can be chosen; a check has the reason
    std::string why;                       // the survivor was chosen
    bool promote = false;                  // the survivor is still a replica
    std::string handed_over_by;            // the loser to which it has a working link, if any
    std::vector<std::string> losers;       // the other masters
    std::vector<std::string> misdirected;  // replicas that do not follow the survivor, or must be saved first
    std::vector<Leftover> leftovers;
    std::vector<std::string> paused;
    bool notify_sentinels = false;             // they do not report the survivor
    bool save_roles = false;                   // an interrupted switch did not rewrite the configuration files
    std::vector<std::string> problems;         // one sentence each
    std::vector<Check> checks;                 // only those that block the heal
    std::vector<DivergentWrites> lost_writes;  // writes that the survivor lacks
    std::vector<DivergentWrites> compared;     // HealInput::divergent_writes
    std::vector<std::string> notes;
    // Replicas that resync from the survivor by themselves. They show no sign of own writes, but may have some.
    std::vector<DivergentWrites> left_to_resync;
    OpenChoice choice = {};
    // Replicas with own writes and a broken link, whose writes must be saved before anything else repairs that link.
    std::vector<std::string> wrong_masterauth = {};  // heal then corrects it
    std::vector<std::string> stay_disconnected = {};

    bool healthy() const { return problems.empty(); }
    // False if only Services or labels are wrong.
    bool changes_servers() const;
    // True if acknowledged writes can be lost.
    bool loses() const;
    // True if the node may have writes that the survivor lacks.
    bool has_lost_writes(const std::string& node) const;
    // The losers and the misdirected replicas: the nodes that must follow the survivor.
    std::vector<std::string> followers() const;
};

Diagnosis diagnose(const InstanceState& state, const HealInput& input);

// The followers that would replicate without TLS, although the instance needs it.
std::vector<std::string> followers_without_tls(const InstanceState& state, const Diagnosis& diagnosis);

// Blocks the heal if a follower cannot log in to the survivor, or would use TLS where the instance does not. Call
// try_logins() for the survivor first. `knows_default_password`: redisctl logs in to the survivor as the default user.
void check_logins(const InstanceState& state, Diagnosis& diagnosis, bool knows_default_password = false);

// Blocks the heal if a follower has divergent writes that cannot be read, unless the user named it in `given_up`.
void check_saving(const InstanceState& state, Diagnosis& diagnosis, const std::vector<std::string>& given_up);

}  // namespace redisctl::heal
