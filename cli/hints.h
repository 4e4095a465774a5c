// Turns a Hint into the line that the user pastes: it reaches the same servers in the same way as the running command.
#pragma once

#include "base/hint.h"
#include "cli/registry.h"
#include "session/globals.h"

#include <string>
#include <string_view>

namespace redisctl::cli {

// Replaces Globals::own_typed if one of those words is a secret.
inline constexpr std::string_view not_repeatable{"\0", 1};

// `program` is "redisctl" or "kubectl redisctl". A redisctl command gets the target flags and --dir, unless it has its
// own; a kubectl or helm command gets the context, the kubeconfig and the user. Consent stays only in a hint for the
// same command, target and nodes.
std::string render_hint(const Hint& hint, const Command& running, const Globals& globals, std::string_view program);

}  // namespace redisctl::cli
