// The default screens of `status`, `watch` and `doctor`: the verdict, the problems, and the rest in brief.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "output/output.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

// False with -v, --no-headers and any -o, which get the full tables.
bool wants_brief_screen(const output::Output& output);

// The verdict and these findings. `context` is the kubeconfig's, and may be empty.
std::string verdict_text(const output::Output& output, const InstanceState& state, std::string_view context,
                         const std::vector<Finding>& findings);

// The verdict, the findings, the replication tree, and a line each for the Sentinels and the Services.
std::string status_screen(const output::Output& output, const InstanceState& state, std::string_view context,
                          const std::vector<Finding>& findings);

// Prints the screen and the document's errors. If the verdict scrolls off the terminal, it is repeated at the end with
// the worst problem. Errors: those of the output.
Result<void> print_screen(output::Output& output, const std::string& screen, const InstanceState& state,
                          std::string_view context, const output::Document& document);

// "Protection: failovers are permanent; …"; empty for an instance without pods.
std::string protection_line(const output::Output& output, const InstanceState& state);

}  // namespace redisctl
