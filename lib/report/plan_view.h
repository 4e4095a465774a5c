// A plan as it is shown before it is carried out, or instead.
#pragma once

#include "base/result.h"
#include "output/output.h"
#include "runner/documents.h"

#include <string>

namespace redisctl {

// Text output is a summary: nodes, method, impact, checks that did not pass, and the steps, or a switch's phases. -v
// adds all checks and candidates, and the exact commands with their undo; a dry run (`only_plan`) adds the commands,
// except for a switch. Structured output is the Plan for a dry run, and otherwise the Events and the result. With -o
// name nothing is shown.
Result<void> show_plan(output::Output& output, const changes::ShownPlan& plan, bool only_plan);

// The target that heads every plan: "default/redis in context staging".
std::string place_text(const std::string& full_name, const std::string& kube_context);

// Prints the number of passed checks, and a row for each other check (for all with -v or -o wide). Hints follow the
// table, because a command does not fit in a column.
Result<void> show_checks(output::Output& output, const changes::Plan& plan);

}  // namespace redisctl
