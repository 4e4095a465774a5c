// The findings about a master that is not the chart's initial one, and about what protects it. Pure.
#pragma once

#include "model/instance_state.h"
#include "rules/findings.h"

namespace redisctl::rules {

// HOME_DRIFT. It is critical until InstanceState::scripts shows that the failover is protected.
void find_home_drift(Findings& out, const InstanceState& state);

// POD_HELD_BACK and POD_ISOLATED.
void add_held_back_and_isolated_pods(InstanceState& state);

// START_STILL_REDIRECTED. Requires the settings.
void find_stale_redirect(Findings& out, const InstanceState& state);

// Call it when the scripts have been read. Adds their findings, and judges HOME_DRIFT again.
void add_script_findings(InstanceState& state);

}  // namespace redisctl::rules
