// The JSON patch (RFC 6902) of a PatchSelector action, as it is sent and as a plan shows it.
#pragma once

#include "changes/plan/plan.h"
#include "kube/changes.h"

#include <vector>

namespace redisctl::changes {

// The patch fails unless the Service has the selector that the action replaces.
std::vector<kube::PatchOp> patch_operations(const PatchSelector& patch);

}  // namespace redisctl::changes
