// What the replicas need before any of them can replace a master that Kubernetes has taken out of DNS. They cannot
// reconnect to its name, and in Bitnami's chart their own probes make them unready and then kill them. Pure.
#pragma once

#include "model/instance_state.h"
#include "promotion/script_steps.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace redisctl::failover {

inline constexpr Millis longest_back_off{330'000};  // the kubelet's five minutes, and the start of the container

struct ReplicaRecovery {
    std::vector<PatchScripts> suspended_probes;
    Millis probe_settles_in{0};          // a probe that is already running can still have a replica killed
    std::vector<std::string> recreated;  // pods in a restart back-off, which a new pod does not have
    std::vector<std::string> repointed;  // replicas that need the IP of the running master
    std::vector<std::string> awaited;    // all that the recovery is for
    // The StatefulSet's new revision, by pod. Suspending the probes lets a stalled rollout continue.
    std::map<std::string, std::string> updated;
    bool needs_all = false;  // it also waits for a replica in a restart back-off

    // What it does, in a form that can be compared; empty if it is not needed.
    std::set<std::string> steps;
};

// For a master that does not respond. The emergency failover itself handles replicas that are all running.
ReplicaRecovery recovery_without_master(const InstanceState& state);

// For masters.current, if it is a stranded master (model/workers.h).
ReplicaRecovery recovery_for_stranded_master(const InstanceState& state);

// For an instance whose failed initial master is still isolated. A Helm upgrade restores the probes that ping that pod,
// and a repair would not outlast their next kill, or the rollout. Empty if another master can keep running.
ReplicaRecovery recovery_for_isolated_master(const InstanceState& state);

}  // namespace redisctl::failover
