// Adds a marked line to a shell script or a redis.conf, and removes it again.
#pragma once

#include <string>
#include <string_view>

namespace redisctl {

// True unless its first line names another interpreter.
bool is_shell_script(std::string_view script);

// What redisctl has added to the file; empty if there is nothing.
std::string added_line(std::string_view text);

// The file exactly as it was before redisctl added a line.
std::string without_added_line(std::string_view text);

// The file with this line in place of an earlier one. An empty line only removes that. A script gets it at the top. A
// file whose name ends in .conf gets it at the end, where it overrides the others, and may get several lines.
std::string with_added_line(std::string_view name, std::string_view text, std::string_view line);

}  // namespace redisctl
