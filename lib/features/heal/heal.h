// Repairs replication, so that all nodes follow one master: diagnoses, plans and, unless it is a dry run, applies.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/executor/instance_client.h"
#include "heal/heal_planner.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::heal {

inline constexpr const char* outdated_choice_reason = "CHOICE_OUTDATED";

struct HealRequest {
    HealOptions options;  // heal() sets its operation and directory
    std::string keep;     // the node that must be the master; empty: heal chooses
    // The state in which a program has chosen `keep`. The heal is refused if a process or a role has changed since.
    const InstanceState* decided_on = nullptr;
    // Called before the plan is shown.
    std::function<void(const InstanceState&, const Diagnosis&)> on_diagnosis = {};
};

struct Healed {
    changes::Ended change;     // nullopt: a dry run found problems
    std::string next_command;  // after such a dry run: the command that applies the plan, or what to do first
    bool has_faults = false;   // a dry run found only faults that heal cannot repair
};

// Reads HealInput::divergent_writes from the masters' backlogs. Errors: those of read_divergent_writes().
Result<std::vector<DivergentWrites>> compare_masters(InstanceClient& client, const InstanceState& state,
                                                     const ReadLimits& limits);

// `parent`: the change that this one is a step of. Its consent covers no repair that can lose writes.
// Errors: not_found, for an unknown node; those of the observation and the output.
Result<Healed> heal(Context& context, const HealRequest& request, changes::ChangeObserver& observer,
                    changes::TaskRun* parent = nullptr);

}  // namespace redisctl::heal
