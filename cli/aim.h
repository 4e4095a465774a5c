// The commands that a user is told to type next, completed with what this one was aimed at: pasted as they are printed,
// they ask the same servers in the same way.
#pragma once

#include "cli/registry.h"
#include "session/globals.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::cli {

// One flag as it is typed, for the shell: "--host db1:6379", "--tls".
struct AimFlag {
    enum class Where { kubernetes, hosts, both };
    std::string name, value;  // an empty value: it takes none
    Where where = Where::both;
};

// What leads to the target. A password from stdin or a prompt cannot be repeated, and --read-only is no part of it.
std::vector<AimFlag> aim_flags(const Globals& globals);

// Stands for all of the typed words if one of them is a secret.
inline constexpr std::string_view not_repeatable{"\0", 1};

// A line of a hint that is one flag, "--confirm shop", becomes the line as it was typed with it, "redisctl flush
// --confirm shop --async"; any other stays. `typed`: the command's own flags and arguments.
std::string whole_line(std::string_view hint, const Command& command, const std::vector<std::string>& typed);

// Each "redisctl COMMAND" in the text gets the flags that the command takes and that are not there yet, and begins with
// `program` (called_as.h); each kubectl command gets context, kubeconfig and user. What else stands there stays.
std::string aimed(std::string_view text, const std::vector<AimFlag>& flags, const Commands& commands,
                  std::string_view program);

}  // namespace redisctl::cli
