// Reports requested parameters and sections that no server has.
#pragma once

#include "base/exit_code.h"
#include "observe/ask_each.h"
#include "output/document.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

struct NamesAsked {
    std::string_view one, several;          // "parameter", "parameters"
    const std::vector<std::string>& names;  // one request each, in this order; empty means all
    Hint all;                               // the command that lists them
};

// Prints the document, and reports the names for which every reply was empty. If all requested names are unknown, the
// document gets an error and the exit code is not_found; otherwise a note is printed.
Result<ExitCode> print_known(Context& context, output::Document document, const observe::Asked& asked,
                             const NamesAsked& wanted, ExitCode code);

}  // namespace redisctl
