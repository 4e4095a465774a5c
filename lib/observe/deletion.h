// What would be gone if an instance, the operator's CRD or a namespace was deleted. Deletes nothing.
#pragma once

#include "observe/roles.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::observe {

// One volume, or the memory of a pod that has none.
struct DoomedVolume {
    std::string ns, claim, pod, size, name, policy;  // name: of the PersistentVolume
    bool goes = false;                               // the claim, or the pod
    std::string why;
    bool located = true;  // false: it is unknown which volume holds the pod's data
    // lost: the storage is deleted as well. kept: it stays, with its claim or without. unknown: the policy or the
    // directory was not read.
    std::string_view data() const;
};

struct Deletion {
    std::string command;               // that would do it
    std::vector<std::string> systems;  // that go, by their full names
    std::vector<DoomedVolume> volumes;
};

enum class Deleted { instance, crd, name_space };

// instance: of the first one of the look, what made it (its RedisFailover, Helm release or workload). Needs Kubernetes
// and an instance. Errors: those of the API; interrupted.
Result<Deletion> foresee_deletion(Context& context, const Observation& seen, Deleted what);

// Who would notice: connections of applications to the servers of the look, as far as these tell.
int64_t count_applications(Context& context, const Observation& seen);

}  // namespace redisctl::observe
