// Pieces of text that the screens share.
#pragma once

#include "output/output.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

// "a", "a and b", "a, b and c", "a, b, c, d, e and 25 more"
std::string name_list(std::vector<std::string> names);

// "Service a", "Services a and b"
std::string service_list(const std::vector<std::string>& names);

// The text must not begin with a name.
std::string capitalized(std::string text);

// Whole lines after the label, wrapped to the width of stdout.
std::string screen_lines(const output::Output& output, std::string_view label, std::string_view text,
                         output::Tone tone = output::Tone::plain);

bool is_verbose(const output::Output& output);

// Whether stdout and stderr are read together. Otherwise an error must be complete without the rest of the screen.
bool is_one_screen(const output::Output& output);

}  // namespace redisctl
