// Who becomes the master: every replica with its points and why, and the choice. Pure.
#pragma once

#include "base/result.h"
#include "changes/plan/plan.h"
#include "model/data_ranking.h"
#include "model/instance_state.h"
#include "model/surviving_data.h"
#include "promotion/switch_options.h"

#include <string>
#include <vector>

namespace redisctl::failover {

// Of all nodes but the master, best first, equal ones in natural order; those that cannot be it behind.
//  planned    a lower replica-priority counts most, as with Sentinel; then how little is missing, the version, and
//             where in Kubernetes it runs
//  emergency  what has been applied of the master's history, then what has been read: points are the bytes behind the
//             best one, so 0 for it and negative for the others; equal ones as a Sentinel would choose
std::vector<Score> candidates(const InstanceState& state, const SwitchOptions& options, Mode mode);

struct Choice {
    std::vector<Score> scores;
    // The node's name. With --promote that one, or none. The master itself when it is promoted: there is nothing to do.
    // Errors: not_found for a name in --promote or --avoid that no node has; refused, with every node's reason.
    Result<std::string> node;
};
Choice choose(const InstanceState& state, const SwitchOptions& options, Mode mode);

struct CheckedChoice {
    Choice choice;
    std::vector<Check> checks = {};  // of choice.node; empty if no node is eligible
    std::string note = {};           // why the node with the most points was passed over
};
// For a planned switch: the best node that passes the checks, or else the best one. Errors: usage (--override).
Result<CheckedChoice> choose_passing(const InstanceState& state, const SwitchOptions& options);

// What a planned switch would find now. If no node is eligible, the only check is `switch`. Errors: as above.
Result<std::vector<Check>> readiness_checks(const InstanceState& state, const SwitchOptions& options);

// Planned while the master serves clients. One that is loading or came back empty does not, and its replicas would copy
// its older data.
Mode mode_of(const InstanceState& state);
bool is_master_emptied(const InstanceState& state);

// The history that a replica must have to be promoted: a working master's own, else that of the best surviving data.
model::SurvivingHistory history_of(const InstanceState& state);

// The recommended one among replicas that have restarted from an AOF, and so have no offsets. Empty in any other case.
std::string best_restarted_replica(const InstanceState& state);

// No node that answers has a key, or is loading any.
bool has_no_data(const InstanceState& state);

}  // namespace redisctl::failover
