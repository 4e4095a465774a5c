// The repair for a node in a crash loop. Pure.
#pragma once

#include "fleet/node.h"
#include "model/instance_state.h"

#include <span>
#include <string>

namespace redisctl::rules {

// The node's container has exited before, and its pod is not Ready.
bool is_crashing(const InstanceState& state, const fleet::Node& node);

// The node does not answer, but its restarted container is reported as ready. Redis listens before it loads its files,
// so it can pass a probe just before it crashes.
bool may_have_crashed_again(const InstanceState& state, const NodeState& node);

// Changes the hint of a crashing node's finding: to `rebuild` if `log` names a damaged file.
void advise_about_crash_loop(InstanceState& state, const fleet::Node& node, std::span<const std::string> log);

}  // namespace redisctl::rules
