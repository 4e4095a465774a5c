#include "cli/suggested_target.h"

#include "base/shell_words.h"
#include "base/text.h"
#include "cli/flags.h"
#include "cli/named_systems.h"

#include <algorithm>
#include <array>
#include <iterator>

namespace redisctl::cli {

namespace {

void erase_guessed_words(std::vector<Word>& words, std::string_view guess) {
    for (const std::string_view part : split(guess, ' ')) {
        const auto found =
            std::ranges::find_if(words, [&](const Word& word) { return lower(word.name) == lower(part); });
        if (found != words.end()) words.erase(found);
    }
}

// The command was unknown when the words were split, so the values of its own flags were taken for arguments.
void attach_flag_values(std::vector<Word>& words, const std::vector<Option>& options) {
    for (auto word = words.begin(); word != words.end(); ++word) {
        const Option* option = word->kind == Word::Kind::flag ? option_named(options, word->name) : nullptr;
        const auto next = std::next(word);
        if (option == nullptr || option->value.empty() || word->value || next == words.end()) continue;
        word->value = next->name;
        words.erase(next);
    }
}

bool is_repeated_in_suggestion(const std::string& flag, const std::vector<Option>& options) {
    constexpr auto shared = std::to_array<std::string_view>(
        {"--instance", "--config", "--master-name", "--node", "--selector", "-l", "--dry-run"});
    const Option* own = option_named(options, flag);
    return selects_target(flag) || std::ranges::count(shared, flag) > 0 || (own != nullptr && own->value == "NODE");
}

std::string address_without_password(const std::string& address) {
    return address.find_first_of("@=") == std::string::npos ? shell_word(address) : "HOST:PORT";
}

// With a leading space; empty if no argument names an instance.
std::string typed_instance_argument(const std::vector<Word>& words, bool takes_argument,
                                    const Environment& environment) {
    const auto first = std::ranges::find(words, Word::Kind::argument, &Word::kind);
    if (first == words.end() || has_flag(words, "--instance")) return {};
    const Result<NamedSystems> named = read_named_systems(flag_value(words, "--config"), environment);
    if (named && named->find(first->name) != nullptr) return " --instance " + shell_word(first->name);

    const bool is_alone = std::ranges::count(words, Word::Kind::argument, &Word::kind) == 1;
    return takes_argument && is_alone ? ' ' + address_without_password(first->name) : "";
}

// An argument after an unknown flag may be its value, as in redis-cli's -a PASSWORD.
bool has_argument_after_unknown_flag(const std::vector<Word>& words, const std::vector<Option>& options) {
    const auto is_pair = [&](const Word& word, const Word& next) {
        return word.kind == Word::Kind::flag && !word.value && option_named(options, word.name) == nullptr &&
               next.kind == Word::Kind::argument;
    };
    return std::ranges::adjacent_find(words, is_pair) != words.end();
}

}  // namespace

std::string with_typed_target(std::string suggestion, std::string_view guess, std::vector<Word> words,
                              const Commands& commands, const Environment& environment) {
    if (suggestion.starts_with("help") || suggestion.starts_with("backup list")) return suggestion;
    Spec spec;
    const Command* command = find_command(commands, suggestion);
    if (command != nullptr) bind_command(*command, spec);
    erase_guessed_words(words, guess);
    attach_flag_values(words, spec.options);

    TypedFlags unused;
    const bool takes_argument = command != nullptr && takes_instance(*command, spec, commands) &&
                                !has_argument_after_unknown_flag(words, all_options(spec.options, unused));
    std::string target = typed_instance_argument(words, takes_argument, environment);
    for (const Word& word : words) {
        if (word.kind != Word::Kind::flag || !is_repeated_in_suggestion(word.name, spec.options)) continue;
        target += ' ' + word.name;
        if (!word.value) continue;
        const bool is_address = word.name == "--host" || word.name == "--sentinel";
        target += ' ' + (is_address ? address_without_password(*word.value) : shell_word(*word.value));
    }
    return suggestion.insert(std::min(suggestion.find(" -- "), suggestion.size()), target);
}

}  // namespace redisctl::cli
