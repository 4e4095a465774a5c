// Generates Markdown pages for docs/: `redisctl man commands.md` prints one.
#pragma once

#include "cli/registry.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::cli {

// "commands.md" …
std::vector<std::string> reference_names();

// Empty when there is no such page.
std::string reference_page(const Commands& commands, std::string_view name);

}  // namespace redisctl::cli
