// A plan as it is shown before it is carried out, or instead.
#pragma once

#include "base/result.h"
#include "output/output.h"
#include "runner/documents.h"

#include <string>

namespace redisctl {

// Text output has the nodes, the impact, the checks that did not pass, and the steps or their outline. A dry run
// (`only_plan`) adds the commands of the steps. -v shows all checks, candidates, step IDs and commands.
// Structured output is the Plan for a dry run, and otherwise nothing. With -o name nothing is shown.
Result<void> show_plan(output::Output& output, const changes::ShownPlan& plan, bool only_plan);

// The target that heads every plan: "default/redis (context staging)".
std::string place_text(const std::string& full_name, const std::string& kube_context);

// Prints the summary of the checks, or with -v or -o wide all of them with their hints.
Result<void> show_checks(output::Output& output, const changes::Plan& plan);

}  // namespace redisctl
