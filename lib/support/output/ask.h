// Prompts the user. Reads the terminal directly, so that prompts work with --password-stdin and a piped stdout.
#pragma once

#include "base/result.h"

#include <functional>
#include <string>

namespace redisctl::output {

// The line that was typed. Errors: refused (NOT_CONFIRMED) when there is no terminal, naming the flag that stands for
// the answer; interrupted.
// `idle` is called again and again until the answer comes, and should take some milliseconds.
Result<std::string> ask_line(const std::string& question, const std::string& flag,
                             const std::function<void()>& idle = {});

// Is there a terminal? Errors: as above.
Result<void> can_ask(const std::string& flag);

}  // namespace redisctl::output
