#include "cli/missing_subcommand.h"

#include "base/shell_words.h"
#include "cli/flags.h"
#include "cli/words.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <tuple>

namespace redisctl::cli {

namespace {

// These win a tie. In other groups, the first subcommand does.
constexpr std::array<std::string_view, 3> usual_subcommands{"backup rdb", "restore rdb", "drill switch"};

struct SubcommandGuess {
    const Command* command = nullptr;
    bool is_typed_as_flag = false;  // scale --replicas=3
    int unknown_flags = 0;
    bool can_repeat = false;
    std::vector<std::string> args;

    auto rank() const {
        return std::tuple(is_typed_as_flag, -unknown_flags, std::ranges::count(usual_subcommands, command->name),
                          can_repeat);
    }
};

SubcommandGuess guess_subcommand(const Command& command, std::span<const char* const> args,
                                 const IsValidLine& is_valid) {
    Spec spec;
    bind_command(command, spec);
    TypedFlags unused;
    KnownFlags known;
    known.add(all_options(spec.options, unused, command.uses, command.group));

    SubcommandGuess guess;
    guess.command = &command;
    const Result<Words> typed = tell_apart(args, known, Until::end);
    if (!typed) return guess;
    guess.is_typed_as_flag = has_flag(typed->words, fmt::format("--{}", Family::member_name(command)));
    size_t arguments = 0;
    for (const Word& word : typed->words) {
        if (word.kind == Word::Kind::argument)
            arguments++;
        else if (!known.has(word.name))
            guess.unknown_flags++;
        if (word.name == "-y" || word.name == "--yes" || word.name == "--confirm") continue;
        guess.args.push_back(word.name);
        if (word.value) guess.args.push_back(*word.value);
    }
    // A second argument may be a password. Without positionals, the first may be a wrong subcommand.
    const size_t repeatable_arguments = spec.positionals.empty() ? 0 : 1;
    guess.can_repeat = arguments <= repeatable_arguments && typed->rest.empty() && is_valid(command, guess.args);
    return guess;
}

}  // namespace

Error missing_subcommand(const Family& family, std::span<const char* const> args, const IsValidLine& is_valid) {
    std::vector<SubcommandGuess> guesses;
    std::vector<std::string_view> names;
    for (const Command* member : family.members) {
        guesses.push_back(guess_subcommand(*member, args, is_valid));
        names.push_back(Family::member_name(*member));
    }
    const SubcommandGuess& best = *std::ranges::max_element(guesses, {}, &SubcommandGuess::rank);
    std::string hint = fmt::format("redisctl {}", best.command->name);
    if (!best.can_repeat)
        hint += " --help";
    else if (!best.args.empty())
        hint += ' ' + shell_line(best.args);
    return {ErrorCode::usage,
            fmt::format("{} needs a subcommand; did you mean '{}'?", family.name, best.command->name),
            fmt::format("its subcommands are: {}", fmt::join(names, ", ")),
            hint,
            {}};
}

}  // namespace redisctl::cli
