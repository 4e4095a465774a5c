// How plans, results and hints name the conflicts of a restore. Pure.
#pragma once

#include "restore/conflicts.h"

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <vector>

namespace redisctl {

inline constexpr const char* suggested_prefix = "restored:";
inline constexpr const char* prefix_in_use = "PREFIX_IN_USE";

nlohmann::ordered_json conflicts_json(const KeyConflicts& conflicts);

// One line for each of the largest.
std::vector<std::string> conflict_lines(const KeyConflicts& conflicts);

// Selects the keys that conflict_lines() names, to be restored under a prefix that has not failed yet.
KeySelection selection_of_conflicts(const KeyConflicts& conflicts);

}  // namespace redisctl
