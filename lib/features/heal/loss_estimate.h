// Describes, for the plan, which writes a heal would discard. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "heal/diagnosis.h"
#include "model/instance_state.h"

#include <vector>

namespace redisctl::heal {

// Compares the masters: the history and keys of each, and which of its writes the others lack. Empty with fewer than
// two masters. The points are the offsets, and decide nothing.
std::vector<Score> master_histories(const InstanceState& state, const Diagnosis& diagnosis);

// Sets the loss bound and its reason from plan.unshared. An unknown amount leaves no bound, and makes it an emergency.
void estimate_loss(Plan& plan);

}  // namespace redisctl::heal
