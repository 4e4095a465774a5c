// The words of kubectl, patronictl and redis-cli for what redisctl calls otherwise. They are suggested, never run.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace redisctl::cli {

std::optional<std::string> command_for_synonym(std::string_view word);

// The caller checks that the command has this flag.
std::optional<std::string> flag_for_synonym(std::string_view flag);

}  // namespace redisctl::cli
