// What the user is told to do or to know, with the command on a line of its own, so that it can be copied whole.
#pragma once

#include "output/messages.h"

#include <string>
#include <vector>

namespace redisctl::output {

struct Instruction {
    std::string text;          // without a final period if a command follows
    std::string command = {};  // from a Hint; may be empty
};

// "text: command" for each, as documents list them.
std::vector<std::string> sentences_of(const std::vector<Instruction>& instructions);

// Both print to stderr, except with -q. Steps are numbered.
void print_notes(Messages& messages, const std::vector<Instruction>& notes);
void print_steps(Messages& messages, const std::vector<Instruction>& steps);

// Whether stdout is redirected to a file, as opposed to a terminal or a pipe.
bool is_saved_to_file(const Settings& settings);

}  // namespace redisctl::output
