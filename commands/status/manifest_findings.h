// What would be wrong with a system after manifests were applied, that the API server does not refuse. Pure.
#pragma once

#include "base/finding.h"
#include "kube/manifests.h"
#include "observe/roles.h"

#include <string>
#include <vector>

namespace redisctl::manifest_review {

// `seen`: the running instances to compare with; may be empty. `ns`: the namespace of manifests that name none.
// Critical first.
std::vector<Finding> find_in_manifests(const std::vector<kube::Manifest>& manifests, const std::string& ns,
                                       const Observation& seen);

}  // namespace redisctl::manifest_review
