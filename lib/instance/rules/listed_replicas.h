// Every replica that a node lists is a node of the instance, or a finding.
#pragma once

#include "rules/findings.h"

namespace redisctl::rules {

// Adds REPLICA_UNIDENTIFIED.
void find_about_listed_replicas(Findings& out, const InstanceState& state, const model::Graph& graph);

}  // namespace redisctl::rules
