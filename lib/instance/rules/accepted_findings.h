// Findings that a team has accepted with an annotation on a StatefulSet of the instance.
#pragma once

#include "kube/objects.h"
#include "model/instance_state.h"

#include <vector>

namespace redisctl::rules {

// Turns the accepted findings into notes without a hint, and sets the health again. A listed word that is no code gets
// ACCEPTED_CODE_UNKNOWN.
void accept_findings(InstanceState& state, const std::vector<kube::StatefulSet>& sets);

bool is_accepted(const Finding& finding);

}  // namespace redisctl::rules
