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
    std::string command;               // the command that would delete it
    std::vector<std::string> systems;  // full names of the instances that would be deleted
    std::vector<DoomedVolume> volumes;
};

enum class Deleted { instance, crd, name_space };

// Deleted::instance: the RedisFailover, Helm release or workload of the first instance in `seen`. Needs Kubernetes and
// an instance. Errors: those of the API; interrupted.
Result<Deletion> foresee_deletion(Context& context, const Observation& seen, Deleted what);

// Counts the application connections that the servers in `seen` report.
int64_t count_applications(Context& context, const Observation& seen);

}  // namespace redisctl::observe
