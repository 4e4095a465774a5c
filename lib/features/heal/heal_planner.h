// Turns a diagnosis into a plan. Pure. The plan fences the losers, saves their divergent writes, and then makes them
// all follow the survivor, which is the point of no return. A failure before that point undoes every step.
// A survivor that a resync or the Sentinels could overwrite is secured before the saves. That is then the point of no
// return, and the data safeguard keeps a node that could not be saved from following.
#pragma once

#include "changes/executor/divergent_writes.h"
#include "changes/plan/plan.h"
#include "heal/diagnosis.h"
#include "model/instance_state.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::heal {

struct HealOptions {
    std::string operation;
    std::string directory;             // for lost writes: <directory>/<operation>-lost-<node>.resp, or an RDB
    std::vector<std::string> give_up;  // nodes whose divergent writes are discarded if they cannot be saved
    ReadLimits limits;
    std::optional<Millis> timeout = {};  // until the replicas are in sync; nullopt: while they advance
    bool probe = true;                   // write a key at the end
    bool follows_service = true;         // finally point the replicas at the master Service, if they should follow it
    bool is_part = false;                // of a larger change, which replaces the pods itself
    // For a guard; see promotion/postponed_saves.h.
    bool postpones_saves = false;
    std::set<std::string> saved = {};
    std::string passphrase_file = {};  // encrypts the saved writes; an absolute path
};

// masters.current must be the survivor. Without a survivor the plan has no steps.
Plan plan_heal(const InstanceState& state, const Diagnosis& diagnosis, const HealOptions& options);

// Whether the plan sets aside or discards writes that the survivor lacks.
bool needs_consent(const InstanceState& state, const Diagnosis& diagnosis, const HealOptions& options);

}  // namespace redisctl::heal
