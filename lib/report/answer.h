// What a command that looks answers: its document, and its exit code.
#pragma once

#include "base/exit_code.h"
#include "observe/roles.h"
#include "output/document.h"
#include "session/context.h"

#include <optional>
#include <string_view>
#include <vector>

namespace redisctl {

// The document with what every look has in common: errors of nodes that did not answer, findings, and why Services are
// unknown.
output::Document begin_document(std::string_view kind, const Context& context, const Observation& look);
// `summarize` chooses the findings of the text output.
using SummarizeFindings = std::vector<Finding> (*)(const InstanceState&);
output::Document begin_document(std::string_view kind, const Context& context, const Observation& observation,
                                SummarizeFindings summarize);

// The errors of the Redis nodes that did not answer; not those of Sentinels.
void add_node_errors(output::Document& document, const InstanceState& state);

// The "error" member of a node in a document.
nlohmann::ordered_json error_or_null(const std::optional<Error>& error, const std::string& node);

// How many of the nodes (Sentinels included) answered, for the exit code.
struct Answered {
    size_t yes = 0, no = 0;
    // Of those that gave no answer: turned us away for want of permission, answered with an error (LOADING …), are not
    // there (nor is their Secret).
    size_t denied = 0, spoke = 0, missing = 0;
    void count(const std::optional<Error>& error);
};
Answered count_answers(const Observation& look);

// 0, 7 when some did not answer; when none did: 5 where permission is what is missing, 3 where all are gone,
// 1 where errors came back, else 4.
ExitCode shown(const Answered& answered);
// For commands that judge: 1 on a critical finding (on a warning too with --fail-on warning), else as shown().
ExitCode judged(const Answered& answered, const std::vector<Finding>& findings, const Globals& globals);
ExitCode judged(const Answered& answered, const std::vector<Finding>& findings, Severity limit);
// Prints the document, and returns shown().
Result<ExitCode> print_shown(Context& context, output::Document& document, const Answered& answered);
// Prints the document, and judges it and the answers of `look`.
Result<ExitCode> print_judged(Context& context, output::Document& document, const Observation& look);

}  // namespace redisctl
