// The steps that keep the record of the last promotion up to date (model/promotion_record.h). Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"

namespace redisctl::failover {

// Records plan.to, or removes the record if that is the initial master. A loss that only the old record shows is first
// added to the Services' list of lost writes.
void add_promotion_record(const InstanceState& state, changes::Plan& plan);

}  // namespace redisctl::failover
