// A plan's outline on the screen.
#pragma once

#include "changes/plan/outline.h"
#include "output/terminal.h"

#include <span>
#include <string>
#include <vector>

namespace redisctl {

// Numbered by purpose: "  2. Promote       redis-0> FAILOVER TO redis-1". Long lists of names are shortened.
std::string outline_text(std::span<const changes::OutlineLine> outline, const output::Terminal& terminal);

// The same in fewer rows: without columns, and without the remarks that are not needed to follow it.
std::string brief_outline_text(std::vector<changes::OutlineLine> outline, const output::Terminal& terminal);

// Only the commands, each after `indent`.
std::string outline_commands(std::span<const changes::OutlineLine> outline, const std::string& indent,
                             const output::Terminal& terminal);

}  // namespace redisctl
