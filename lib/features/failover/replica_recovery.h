// What the replicas need before any of them can replace a master that Kubernetes has taken out of DNS. They cannot
// reconnect to its name, and in Bitnami's chart their own probes make them unready and then kill them. Pure.
#pragma once

#include "model/instance_state.h"
#include "promotion/script_steps.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl::failover {

struct ReplicaRecovery {
    std::vector<PatchScripts> suspended_probes;
    Millis probe_settles_in{0};          // a probe that is already running can still have a replica killed
    std::vector<std::string> recreated;  // pods in a restart back-off, which a new pod does not have
    std::vector<std::string> repointed;  // replicas that need the IP of the running master
    std::vector<std::string> awaited;    // all that the recovery is for

    // What it does, in a form that can be compared; empty if it is not needed.
    std::set<std::string> steps;
};

// For a master that does not respond. The emergency failover itself handles replicas that are all running.
ReplicaRecovery recovery_without_master(const InstanceState& state);

// For masters.current, if it is a stranded master (model/workers.h).
ReplicaRecovery recovery_for_stranded_master(const InstanceState& state);

}  // namespace redisctl::failover
