// kubectl's preferences file, of which only the policy on credential plugins concerns redisctl.
// Rules: kubectl pkg/kuberc/{kuberc,marshal}.go, client-go plugin/pkg/client/auth/exec/exec.go (v0.38).
#pragma once

#include "base/result.h"
#include "kube/login/config.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::kube {

// The commands that may run; nullopt if all may.
using AllowedPlugins = std::optional<std::vector<std::string>>;

// The first Preference of a known version counts. kubectl ignores a file without one; here that is an error if the file
// mentions a policy. Errors (usage): that, and a policy that kubectl rejects.
Result<AllowedPlugins> parse_kuberc(std::string_view text);

// Reads $KUBERC or ~/.kube/kuberc, and nothing with KUBERC=off. `command` is a name in PATH, or a normalized path.
// Errors (unauthenticated, reason PLUGIN_NOT_ALLOWED): the policy forbids the command, or cannot be read.
Result<void> check_plugin_policy(const std::string& command, const ConfigSources& sources);

}  // namespace redisctl::kube
