#include "output/instruction.h"

#include "output/wrapping.h"
#include "output/write.h"

#include <fmt/core.h>
#include <sys/stat.h>

namespace redisctl::output {

namespace {

void print_instruction(Messages& messages, const std::string& number, const Instruction& instruction) {
    const bool has_command = !instruction.command.empty();
    messages.note(number + instruction.text + (has_command ? ":" : ""));
    const Settings& settings = messages.settings();
    if (!has_command || settings.verbosity == Verbosity::quiet) return;
    (void)write_all(settings.err_fd, labelled_lines("    ", instruction.command, Tone::strong, settings.err));
}

}  // namespace

std::vector<std::string> sentences_of(const std::vector<Instruction>& instructions) {
    std::vector<std::string> sentences;
    sentences.reserve(instructions.size());
    for (const auto& [text, command] : instructions)
        sentences.push_back(command.empty() ? text : fmt::format("{}: {}", text, command));
    return sentences;
}

void print_notes(Messages& messages, const std::vector<Instruction>& notes) {
    for (const Instruction& note : notes) print_instruction(messages, "", note);
}

void print_steps(Messages& messages, const std::vector<Instruction>& steps) {
    for (size_t i = 0; i < steps.size(); i++) print_instruction(messages, fmt::format("{}. ", i + 1), steps[i]);
}

bool is_saved_to_file(const Settings& settings) {
    struct stat status {};
    return fstat(settings.out_fd, &status) == 0 && S_ISREG(status.st_mode);
}

}  // namespace redisctl::output
