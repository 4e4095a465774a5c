// A plan as it is shown before it is carried out, or instead.
#pragma once

#include "base/result.h"
#include "changes/runner/documents.h"
#include "output/output.h"

#include <string>

namespace redisctl {

// People get a summary: who, how, what it costs, the checks that are not good, and the steps. Where the plan is all
// there is (`only_plan`: a dry run) they get all candidates, the exact commands and their undo too, and programs get
// the Plan; programs that wait for a change get its Events and its result. With -o name nothing is shown.
Result<void> show_plan(output::Output& output, const changes::ShownPlan& plan, bool only_plan);

// What a plan is of, which every plan says first: "default/redis in context staging".
std::string place_text(const std::string& full_name, const std::string& kube_context);

// How many of its checks are ok; each of the others (with -o wide all) in a row, and below the table what to do about
// it: a command is longer than a column.
Result<void> show_checks(output::Output& output, const changes::Plan& plan);

}  // namespace redisctl
