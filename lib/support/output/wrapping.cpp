#include "output/wrapping.h"

#include "base/text.h"

#include <vector>

namespace redisctl::output {

namespace {

struct WrappedWord {
    std::string text;
    bool continues_command = false;
};

// Whether a shell would still be inside quotes at the end of the word.
bool ends_in_quotes(std::string_view word) {
    char quote = 0;
    for (size_t i = 0; i < word.size(); i++) {
        const char letter = word[i];
        if (letter == '\\' && quote != '\'')
            i++;
        else if (letter == quote)
            quote = 0;
        else if (quote == 0 && (letter == '\'' || letter == '"'))
            quote = letter;
    }
    return quote != 0;
}

// A flag and a short value stay on one line.
bool is_value_of(std::string_view flag, std::string_view word) {
    constexpr size_t longest_pair = 30;
    const bool is_bare_flag = flag.starts_with('-') && flag.find(' ') == std::string_view::npos;
    return is_bare_flag && !word.starts_with('-') && flag.size() + word.size() < longest_pair;
}

// A command begins a line, or follows a colon, a semicolon or "run". It ends with its clause.
std::vector<WrappedWord> wrappable_words(std::string_view line) {
    std::vector<WrappedWord> words;
    bool in_command = false;
    for (const std::string_view word : split(line, ' ')) {
        const std::string_view previous = words.empty() ? std::string_view() : words.back().text;
        if (in_command && ends_in_quotes(previous)) {
            words.back().text.append(" ").append(word);
            continue;
        }
        in_command = in_command && !previous.ends_with(';');
        if (in_command && is_value_of(previous, word)) {
            words.back().text.append(" ").append(word);
            continue;
        }
        const bool may_begin =
            previous.empty() || previous.ends_with(':') || previous.ends_with(';') || previous == "run";
        const bool is_program = word == "redisctl" || word == "kubectl" || word == "helm";
        words.push_back({std::string(word), in_command});
        in_command = in_command || (may_begin && is_program);
    }
    return words;
}

std::vector<std::string> wrap_line(const std::string& line, size_t width) {
    if (display_width(line) <= width) return {line};
    constexpr std::string_view continuation = " \\";
    std::vector<std::string> lines;
    size_t used = 0;
    for (const WrappedWord& word : wrappable_words(line)) {
        const size_t length = display_width(word.text);
        if (!lines.empty() && used + 1 + length + continuation.size() <= width) {
            lines.back() += ' ' + word.text;
            used += 1 + length;
            continue;
        }
        if (word.continues_command) lines.back() += continuation;
        lines.push_back(word.text);
        used = length;
    }
    return lines;
}

}  // namespace

std::string labelled_lines(std::string_view label, std::string_view text, Tone tone, const Terminal& terminal) {
    constexpr size_t least_width = 24;
    const bool wraps = terminal.tty && terminal.columns >= label.size() + least_width;
    const size_t width = wraps ? terminal.columns - label.size() : std::string::npos;
    std::string out;
    std::string before(label);
    for (const std::string_view whole : split(text, '\n'))
        for (const std::string& line : wrap_line(printable(whole), width)) {
            out += paint(before + line, tone, terminal) + '\n';
            before.assign(label.size(), ' ');
        }
    return out;
}

}  // namespace redisctl::output
