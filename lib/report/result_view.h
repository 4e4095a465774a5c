// The steps and the result of a change, for people and for programs.
#pragma once

#include "base/exit_code.h"
#include "base/result.h"
#include "changes/runner/documents.h"
#include "output/output.h"

#include <string>
#include <string_view>

namespace redisctl {

// What a change cost, by its OperationResult, which may be an older program's: how long writes stopped, what was lost,
// how each replica came to follow, and which keys were restored. Lines, or nothing.
std::string cost_text(const nlohmann::ordered_json& result);

// One line of NDJSON, or one document of YAML.
Result<void> print_document(output::Output& output, const nlohmann::ordered_json& json);

// What happens to a step, as it happens: a document, or a line of the ends only.
void print_event(output::Output& output, const std::string& operation, int seq, const changes::StepReport& report);

// Its errors, and its OperationResult, its sentences or the master's name. Errors: only output's.
Result<void> print_result(output::Output& output, const changes::OperationResult& result);

// A change that did not come to a result of its own ends with one all the same.
Result<void> print_refusal(output::Output& output, std::string_view command, const Error& error, ExitCode code);

}  // namespace redisctl
