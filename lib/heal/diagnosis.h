// What is wrong with who follows whom, and what would cure it. Pure: facts in, a diagnosis out; heal_planner.h makes a
// plan of it. It names one node that is the master, or is to become it, and what the others have to do with that.
#pragma once

#include "changes/executor/switch_record.h"
#include "changes/plan/check.h"
#include "changes/plan/journal.h"
#include "changes/plan/plan.h"
#include "health/facts.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::heal {

using namespace failover;

// What a look does not show.
struct HealInput {
    std::string keep;                 // the user's word for who the master is to be
    std::vector<DivergentWrites> unshared;  // each master against each other one
    std::vector<Recorded> journals;   // of this instance, newest first
    std::vector<std::string> paused;  // nodes that hold writes back although nothing refuses them
    std::optional<SwitchRecord> record = {};  // of a switch that has not ended, on whichever machine
    bool record_is_running = false;
};

// A replica that has to follow the survivor.
struct Misled {
    std::string node, why;
};

struct Diagnosis {
    std::string survivor;             // empty: nobody can be chosen; a check says why
    std::string why;                  // this one
    bool promote = false;             // it is no master yet
    std::vector<std::string> losers;  // other masters
    std::vector<Misled> misled;
    std::vector<Leftover> leftovers;
    std::vector<std::string> paused;
    bool notify_sentinels = false;      // an interrupted switch promoted the survivor, and they do not know
    bool save_roles = false;            // such a switch ended before it rewrote the configuration files
    std::vector<std::string> troubles;  // each in a sentence
    std::vector<Check> checks;          // what stands in the way; a good one is not listed
    std::vector<DivergentWrites> unshared;  // what is lost with the survivor as it is
    std::vector<DivergentWrites> compared;  // every master against every other
    std::vector<std::string> notes;

    bool healthy() const { return troubles.empty(); }
    // False if only Services or labels are wrong.
    bool changes_servers() const;
    // Can writes be lost that somebody was told are safe?
    bool loses() const;
};

// The nodes that call themselves master, each process once.
std::vector<std::string> masters_of(const Facts& facts);

Diagnosis diagnose(const Facts& facts, const HealInput& hearsay);

// Who has to follow the survivor, and would go there without TLS, although the replicas need it.
std::vector<std::string> followers_without_tls(const Facts& facts, const Diagnosis& diagnosis);

// Behind survey_logins for the survivor: who has to follow it and cannot log in there, or would go there with TLS where
// none is spoken, is a check that stands in the way.
void check_logins(const Facts& facts, Diagnosis& diagnosis);

// Who would lose what only he has, and does not let it be read, is a check that stands in the way; but for those whose
// writes the user gives up by name.
void check_saving(const Facts& facts, Diagnosis& diagnosis, const std::vector<std::string>& given_up);

}  // namespace redisctl::heal
