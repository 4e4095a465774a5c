// Text that may contain commands, wrapped so that the commands can still be pasted.
#pragma once

#include "output/terminal.h"

#include <string>
#include <string_view>

namespace redisctl::output {

// The lines of `text` after the label, one below the other, and made printable. On a terminal, a long line breaks at
// blanks; inside a command it breaks only between arguments, and ends with a backslash.
std::string labelled_lines(std::string_view label, std::string_view text, Tone tone, const Terminal& terminal);

}  // namespace redisctl::output
