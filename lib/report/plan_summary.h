// The sentences that introduce a plan: what changes, what it costs, and what the checks have found.
#pragma once

#include "output/output.h"
#include "runner/documents.h"

#include <string>

namespace redisctl {

std::string plan_heading(const output::Output& output, const changes::ShownPlan& shown);

// The downtime and the possible loss of data; empty if the change has neither.
std::string plan_impact(const output::Output& output, const changes::Plan& plan);

// The number of checks, and each one that did not pass. A refused plan has no hints: its error gives the next command.
// `is_brief`: without limits and hints.
std::string check_summary(const output::Output& output, const changes::Plan& plan, bool is_brief = false);

// "Promote redis-1?"
std::string plan_question(const changes::Plan& plan);

}  // namespace redisctl
