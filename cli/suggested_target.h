// Carries the target of a mistyped command over to the suggested one, which would otherwise act on another instance.
#pragma once

#include "base/environment.h"
#include "cli/registry.h"
#include "cli/words.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::cli {

// Adds the typed instance, target flags, nodes and --dry-run to `suggestion`, a command line without the program.
// `guess`: those of `words` that it replaces. Other arguments are not repeated, because they may hold a password.
std::string with_typed_target(std::string suggestion, std::string_view guess, std::vector<Word> words,
                              const Commands& commands, const Environment& environment);

}  // namespace redisctl::cli
