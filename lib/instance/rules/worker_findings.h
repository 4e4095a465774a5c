// WORKER_NOT_READY and KUBELET_UNREACHABLE: one finding for each failed worker. Pure.
#pragma once

#include "rules/findings.h"

namespace redisctl::rules {

// Puts them before the state's other findings. Each has the hint that restores writes, if they have stopped.
void add_worker_findings(InstanceState& state);

bool is_worker_finding(const Finding& finding);

}  // namespace redisctl::rules
