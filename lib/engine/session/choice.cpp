#include "session/choice.h"

#include "base/text.h"
#include "output/ask.h"

#include <fmt/core.h>

#include <unistd.h>

namespace redisctl {

namespace {

constexpr size_t most_offered = 40;  // more do not fit the screen

}  // namespace

Result<std::optional<size_t>> choose_at_terminal(const output::Messages& output,
                                                 const std::vector<std::string>& names) {
    const output::Settings& settings = output.settings();
    const bool somebody_is_there = ::isatty(STDIN_FILENO) == 1 && settings.out.tty && settings.err.tty;
    if (!somebody_is_there || output::is_document(settings.format) || names.size() > most_offered) return std::nullopt;
    std::string question = fmt::format("{} instances match:\n", names.size());
    for (size_t i = 0; i < names.size(); i++) question += fmt::format("{:>3}  {}\n", i + 1, printable(names[i]));
    TRY_ASSIGN(const std::string answer,
               output::ask_line(question + "Enter a number: ", Hint::again("--instance", "NAME")));
    const std::optional<int64_t> number = parse_int(answer);
    if (!number || *number < 1 || static_cast<size_t>(*number) > names.size()) return std::nullopt;
    return static_cast<size_t>(*number) - 1;
}

}  // namespace redisctl
