// The error for a command group that has flags or arguments, but no subcommand: `redisctl backup --dir DIR`.
#pragma once

#include "base/result.h"
#include "cli/registry.h"

#include <functional>
#include <span>
#include <string>
#include <vector>

namespace redisctl::cli {

using IsValidLine = std::function<bool(const Command&, const std::vector<std::string>& args)>;

// Names the subcommand that best fits `args`, the words other than the group's name. The hint repeats them if they are
// valid for that subcommand. It omits --yes and --confirm, because the subcommand is a guess.
Error missing_subcommand(const Family& family, std::span<const char* const> args, const IsValidLine& is_valid);

}  // namespace redisctl::cli
