// Lets the user choose from a list at a terminal.
#pragma once

#include "output/messages.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl {

// The index of the choice; nullopt without a terminal or if the user declines. A script gets the list as an error.
// Errors: interrupted.
Result<std::optional<size_t>> choose_at_terminal(const output::Messages& output, const std::vector<std::string>& names);

}  // namespace redisctl
