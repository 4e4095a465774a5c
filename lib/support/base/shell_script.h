// Adds a marked line to the top of a shell script, and removes it again.
#pragma once

#include <string>
#include <string_view>

namespace redisctl {

// True unless its first line names another interpreter.
bool is_shell_script(std::string_view script);

// The line that redisctl has added to the script; empty if there is none.
std::string added_line(std::string_view script);
// The script with this line at its top, in place of an earlier one. An empty line restores the script exactly.
std::string with_added_line(std::string_view script, std::string_view line);

}  // namespace redisctl
