// Parameters and sections that were asked for by name, and that no server has.
#pragma once

#include "base/exit_code.h"
#include "output/document.h"
#include "session/ask_each.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

struct NamesAsked {
    std::string_view one, several;          // "parameter", "parameters"
    const std::vector<std::string>& names;  // one request each, in this order; empty: all there are
    Hint all;                               // the command that lists them
};

// Prints the document, and says which names every answer left empty. Where nothing else was asked for that is an error
// in the document, and the exit code is not_found; else a note.
Result<ExitCode> print_known(Context& context, output::Document document, const Asked& asked, const NamesAsked& wanted,
                             ExitCode code);

}  // namespace redisctl
