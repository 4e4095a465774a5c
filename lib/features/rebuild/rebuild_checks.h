// Whether a crashing node may start again without its files, or with a repaired AOF. Pure.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "model/instance_state.h"
#include "rebuild/data_files.h"
#include "redis/fatal_log.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::rebuild {

const std::vector<std::string_view>& overridable_rebuild_checks();

// The master that the node will sync from; nullptr unless another node is the agreed master, and responds.
const NodeState* source_for(const InstanceState& state, const std::string& node);

std::vector<changes::Check> rebuild_checks(const InstanceState& state, const std::string& node,
                                           const Result<redis::FatalLine>& fatal, FileAction action);

}  // namespace redisctl::rebuild
