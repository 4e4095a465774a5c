// Reads what protects a failover on a stock chart (rules/initial_master.h), and adds the findings about it.
#pragma once

#include "model/instance_state.h"
#include "session/context.h"

namespace redisctl::observe {

// Sends requests only during and after a failover, so that a healthy instance costs none.
void observe_initial_master(Context& context, InstanceState& state);

}  // namespace redisctl::observe
