// The pods of an instance, replaced one by one by pods of another image: replicas first, each until it has caught up;
// the master last, behind a switch that loses nothing. Kubernetes replaces none by itself meanwhile.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "observe/roles.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"
#include "upgrade/named_restart.h"
#include "upgrade/record.h"
#include "upgrade/target.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl {

struct RollJob {
    std::vector<std::string> nodes;  // in the order in which their pods are replaced
    std::vector<UpgradedSet> sets;
    std::vector<std::string> overrides;  // of the switch's checks
    std::optional<Millis> timeout = {};  // for one pod
    int64_t max_lag = 0;
    // Of the state before, compared with at the end. `is_new`: it is saved first.
    std::optional<UpgradeRecord> record;
    bool is_new = false;
    // A restart: by node the uid of the pod that goes. The StatefulSets stay as they are.
    std::map<std::string, std::string> restarted;
    std::optional<NamedRestart> named;  // if the user has named the pods
    bool holds_operator = false;        // the Spotahome operator must leave the outdated pods to this job

    // Filled in by the tasks.
    std::optional<Observation> seen;    // the last look that worked
    std::vector<changes::Check> gates;  // at the end; empty when it did not come to it
    bool held = false;                  // the StatefulSets are left at OnDelete
};

// Where a task fails, everything stays as it is, so that the roll can go on or back from there. All arguments must
// outlive the tasks.
std::vector<changes::Task> roll_tasks(Context& context, const InstanceState& state, RollJob& job,
                                      changes::ChangeObserver& observer);

}  // namespace redisctl
