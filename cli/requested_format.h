// The output format of a command line that cannot be parsed, so that a script gets its usage error as a document.
#pragma once

#include "cli/flags.h"

#include <span>

namespace redisctl::cli {

// Sets only `format` and `prints_result`.
CheckedFlags requested_format(std::span<const char* const> args);

}  // namespace redisctl::cli
