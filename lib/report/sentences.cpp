#include "report/sentences.h"

#include "base/text.h"
#include "output/wrapping.h"

namespace redisctl {

std::string name_list(std::vector<std::string> names) {
    constexpr size_t most_names = 5;
    if (names.size() < 2 || names.size() > most_names) return some_of(names);
    const std::string last = names.back();
    names.pop_back();
    return some_of(names) + " and " + last;
}

std::string service_list(const std::vector<std::string>& names) {
    return (names.size() == 1 ? "Service " : "Services ") + name_list(names);
}

std::string capitalized(std::string text) {
    text.replace(0, 1, upper(text.substr(0, 1)));
    return text;
}

std::string screen_lines(const output::Output& output, std::string_view label, std::string_view text,
                         output::Tone tone) {
    return output::labelled_lines(label, text, tone, output.settings().out);
}

bool is_verbose(const output::Output& output) {
    return output.settings().verbosity == output::Verbosity::verbose;
}

bool is_one_screen(const output::Output& output) {
    return output.settings().out.tty && output.settings().err.tty;
}

}  // namespace redisctl
