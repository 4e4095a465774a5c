#include "cli/ambiguity.h"

#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

namespace redisctl::cli {

namespace {

bool is_selection(const Option& option, const std::string& flag) {
    if (flag == "--confirm") return false;
    return option.value == "NODE" || option.value == "INSTANCE" || flag == "--master-name" || flag == "--db";
}

}  // namespace

Result<void> check_selections(const std::vector<Word>& words, const std::vector<Option>& options) {
    std::map<std::string, std::string> selected;
    for (const Word& word : words) {
        const Option* option = option_named(options, word.name);
        if (option == nullptr || !word.value) continue;
        const std::string& value = *word.value;
        const bool selects = is_selection(*option, word.name);
        if (value.empty() && (selects || word.name == "--dir" || word.name == "--until"))
            return fail(ErrorCode::usage, fmt::format("the value of {} is empty", word.name),
                        "a shell variable may be unset", fmt::format("give a value, or omit {}", word.name));
        if (!selects || is_repeatable(*option)) continue;
        const std::string& first = selected.try_emplace(word.name, value).first->second;
        if (first != value)
            return fail(ErrorCode::usage, fmt::format("{} takes only one value", word.name),
                        fmt::format("both '{}' and '{}' were given", printable(first), printable(value)),
                        "use only one of them");
    }
    return {};
}

std::string master_choice_flag(const std::vector<Option>& options) {
    for (const char* flag : {"--promote", "--keep"})
        if (option_named(options, flag) != nullptr) return flag;
    return {};
}

Result<void> check_instance_label(const std::string& argument, const std::vector<Word>& words, const Command& command,
                                  const Spec& spec) {
    const bool is_address = argument.find(':') != std::string::npos;
    const bool is_repeated =
        argument == flag_value(words, "--master-name") || argument == flag_value(words, "--confirm");
    if (is_repeated && !is_address) return {};

    const bool has_destination = has_flag(words, "--dir") || has_flag(words, "--stdout");
    const bool may_be_directory = option_named(spec.options, "--dir") != nullptr && !has_destination;
    const bool is_path_or_variable = argument.find_first_of("/=") != std::string::npos || argument.starts_with('.');
    const bool may_be_node = is_address && command.group == Group::change;
    // "failover status --host …" must not fail over an instance that it calls "status".
    constexpr std::string_view verbs =
        "abort,cancel,check,describe,dry-run,explain,get,help,history,info,list,pause,plan,preview,resume,revert,"
        "rollback,show,state,status,stop,undo,verify";
    if (command.group == Group::change && std::ranges::count(split(verbs, ','), lower(argument)) > 0)
        return fail(ErrorCode::usage, fmt::format("{} has no subcommand '{}'", command.name, argument),
                    "if that is the instance's name, put --instance before it",
                    fmt::format("redisctl {} --help", command.name));
    if (!may_be_node && !is_path_or_variable) return {};

    // A URL or a variable may contain a password.
    const std::string shown = argument.find_first_of("@=") == std::string::npos ? printable(argument) : "…";
    std::string hint;
    if (const std::string flag = master_choice_flag(spec.options); !flag.empty())
        hint = fmt::format("to choose the master, use {} {}\n", flag, shown);
    if (may_be_directory) hint = fmt::format("to choose the directory, use --dir {}\n", shown);
    hint += is_address ? "to add a server, use --host HOST:PORT" : "to name the instance, use --instance NAME";
    return fail(ErrorCode::usage, fmt::format("unexpected argument '{}'", shown),
                "--host or --sentinel already selects the instance", hint);
}

}  // namespace redisctl::cli
