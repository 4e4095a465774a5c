#include "cli/parser.h"

#include "base/shell_words.h"
#include "base/text.h"
#include "cli/ambiguity.h"
#include "cli/first_argument.h"
#include "cli/hints.h"
#include "cli/missing_subcommand.h"
#include "cli/qualified_names.h"
#include "cli/suggested_target.h"
#include "cli/synonyms.h"
#include "cli/words.h"
#include "commands/flags.h"
#include "commands/inspect/program_words.h"
#include "redis/sensitive.h"
#include "rules/codes/named_checks.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <functional>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <ranges>

namespace redisctl::cli {

namespace {

std::string help_hint(const Command* command) {
    return command ? fmt::format("redisctl {} --help", command->name) : std::string("redisctl --help");
}

std::unexpected<Error> misuse(std::string message, std::string hint) {
    return fail(ErrorCode::usage, std::move(message), {}, std::move(hint));
}

std::unexpected<Error> empty_argument(std::string_view name) {
    return fail(ErrorCode::usage, fmt::format("the argument {} is empty", name), "a shell variable may be unset");
}

std::string did_you_mean(const std::optional<std::string>& word) {
    return word ? fmt::format("; did you mean '{}'?", *word) : std::string();
}

std::optional<std::string> nearest_command(const std::string& word, const Commands& commands) {
    std::vector<std::string> names;
    for (const Command* command : commands) {
        names.emplace_back(command->name);
        names.insert(names.end(), command->aliases.begin(), command->aliases.end());
    }
    const std::string name = word.starts_with("redis-") ? word.substr(6) : word;
    const std::optional<std::string> found = nearest(name, names);
    // A make target that begins with another letter is another target, not a typo.
    if (!found || (name != word && found->front() != name.front())) return std::nullopt;
    return std::string(find_command(commands, *found)->name);
}

// Those whose name or summary has this word, as in `man -k`.
std::vector<std::string> commands_that_mention(const std::string& word, const Commands& commands) {
    constexpr size_t shortest_word = 4;
    std::vector<std::string> names;
    for (const Command* command : commands) {
        const std::string text = lower(fmt::format(" {} {}", command->name, command->summary));
        const bool has_word = word.size() >= shortest_word && text.find(' ' + lower(word)) != std::string::npos;
        if (has_word && !command->is_twin) names.emplace_back(command->name);
    }
    return names;
}

// The corrected command line without the program, with a placeholder for each further required argument. What was typed
// for those is not repeated, because it may be a password.
std::string corrected_line(const std::string& name, std::vector<std::string> arguments, const Commands& commands) {
    Spec spec;
    if (const Command* command = find_command(commands, name)) bind_command(*command, spec);
    for (const Positional& positional : spec.positionals | std::views::drop(arguments.size()))
        if (positional.required) arguments.emplace_back(positional.name);
    arguments.insert(arguments.begin(), name);
    return fmt::format("{}", fmt::join(arguments, " "));
}

std::unexpected<Error> unknown_command(const std::string& word, const Commands& commands, const Result<Words>& typed,
                                      const Environment& environment) {
    auto meant = nearest_command(word, commands);
    if (meant && has_other_verb(word, *meant)) meant.reset();
    std::string hint = word.starts_with("redis-") ? "redisctl make-targets" : help_hint(nullptr);
    if (meant) {
        std::string line = corrected_line(*meant, {}, commands);
        const Command* command = find_command(commands, *meant);
        if (command != nullptr && command->uses == Uses::target && typed)
            line = with_typed_target(line, word, typed->words, commands, environment);
        hint = "redisctl " + line;
    }
    const std::vector<std::string> related = meant ? std::vector<std::string>() : commands_that_mention(word, commands);
    const std::string cause = related.empty() ? "" : "commands that mention this word: " + some_of(related);
    return fail(ErrorCode::usage, fmt::format("unknown command '{}'{}", printable(word), did_you_mean(meant)), cause,
                hint);
}

// Without a command: one of the flags that may stand before its name was looked for.
std::unexpected<Error> unknown_flag(const std::string& name, const KnownFlags& known, const Command* command) {
    auto meant = name.starts_with("--") ? nearest(std::string_view(name).substr(2), known.long_names()) : std::nullopt;
    if (meant) meant->insert(0, "--");
    if (const auto flag = flag_for_synonym(name, known)) meant = flag;
    std::string what = command ? fmt::format("unknown flag '{}' for {}", printable(name), command->name)
                               : fmt::format("unknown flag '{}' before the command", printable(name));
    if (name == "--scheduled")  // patronictl's
        return fail(ErrorCode::usage, what, "redisctl has no scheduler",
                    "start the command from at, cron or a CronJob, with --yes");
    return misuse(what + did_you_mean(meant), help_hint(command));
}

// Answers redis-cli's -h HOST, -p PORT and -a PASSWORD with the flags that redisctl has. A lone -h asks for help.
Result<void> check_redis_cli_flags(const std::vector<Word>& words, const KnownFlags& known) {
    const auto argument_after = [&](std::string_view flag) -> std::optional<std::string> {
        const auto found = std::ranges::adjacent_find(words, [&](const Word& word, const Word& next) {
            return word.kind == Word::Kind::flag && word.name == flag && next.kind == Word::Kind::argument;
        });
        return found == words.end() ? std::nullopt : std::optional(std::next(found)->name);
    };
    const auto host = argument_after("-h");
    const auto port = known.has("-p") ? std::nullopt : argument_after("-p");
    const auto password = known.has("-a") ? std::nullopt : argument_after("-a");
    const std::string password_flag = "--password-file FILE";
    if (host || port)
        return misuse(host ? "-h shows the help; to name a server, use --host HOST:PORT"
                           : "unknown flag '-p'; to name a server, use --host HOST:PORT",
                      fmt::format("--host {}{}{}", shell_word(host.value_or("127.0.0.1")),
                                  port ? ':' + shell_word(*port) : "", password ? ' ' + password_flag : ""));
    if (password) return misuse("unknown flag '-a'; to give a password, use --password-file FILE", password_flag);
    return {};
}

// CLI11 reads "{}", "%%" and "[1,2]" as lists or separators, depending on its version. Behind this prefix, every value
// arrives as it was typed.
constexpr char literal_prefix = ':';

void declare(CLI::App& app, const Option& option) {
    if (auto* flag = std::get_if<bool*>(&option.target)) {
        app.add_flag(option.names, **flag)->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
    } else if (auto* text = std::get_if<std::string*>(&option.target)) {
        app.add_option(option.names,
                       [target = *text](const CLI::results_t& values) {
                           *target = values.back().substr(1);
                           return true;
                       })
            ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)
            ->allow_extra_args(false);
    } else if (auto* list = std::get_if<std::vector<std::string>*>(&option.target)) {
        app.add_option(option.names,
                       [target = *list](const CLI::results_t& values) {
                           target->clear();
                           for (const std::string& value : values) target->push_back(value.substr(1));
                           return true;
                       })
            ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
            ->allow_extra_args(false);
    } else {
        // read_values() fills the target later.
        app.add_option(option.names, [](const CLI::results_t&) { return true; })
            ->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)
            ->allow_extra_args(false);
    }
}

Result<void> check_choices(const Option& option) {
    auto* text = std::get_if<std::string*>(&option.target);
    if (!text || option.choices.empty() || (*text)->empty()) return {};
    // "jsonpath=" goes on as the user likes.
    for (const std::string& choice : option.choices)
        if (choice.ends_with('=') ? (*text)->starts_with(choice) : **text == choice) return {};
    auto meant = nearest(**text, option.choices);
    std::string flag = shown_flag_names(option).back();
    return fail(ErrorCode::usage, fmt::format("invalid value '{}' for {}", printable(**text), flag),
                fmt::format("allowed: {}", fmt::join(option.choices, ", ")),
                meant ? fmt::format("{} {}", flag, *meant) : std::string());
}

// Makes the hint from a corrected command line, and the word that it replaces.
using Suggest = std::function<std::string(std::string line, const std::string& guess)>;

// What a command takes at this place: its choices, and where it has a family the second words of that.
Result<void> check_argument(const std::string& word, const Positional& place, const Command& command,
                            const Commands& commands, const Suggest& suggest) {
    if (place.choices.empty() || std::find(place.choices.begin(), place.choices.end(), word) != place.choices.end())
        return {};
    std::vector<std::string> words = place.choices;
    if (const std::optional<Family> family = find_family(commands, command.name))
        for (const Command* member : family->members) words.emplace_back(Family::member_name(*member));
    auto meant = nearest(word, words);
    std::string hint;
    if (meant) {
        const std::string name(command.name);
        const bool is_choice = std::ranges::count(place.choices, *meant) > 0;
        const std::string line =
            is_choice ? corrected_line(name, {*meant}, commands) : corrected_line(name + ' ' + *meant, {}, commands);
        hint = suggest(line, word);
    }
    return fail(ErrorCode::usage,
                fmt::format("invalid argument '{}' for {}{}", printable(word), command.name, did_you_mean(meant)),
                fmt::format("allowed: {}", fmt::join(words, ", ")), hint);
}

// kubectl exec takes a pod before the "--", and a program after it.
Result<void> check_not_kubectl_exec(const std::vector<std::string>& arguments, const std::vector<std::string>& rest,
                                    const Suggest& suggest) {
    if (arguments.size() != 1 || rest.empty() || !is_namespace_name(arguments.front())) return {};
    const std::string& pod = arguments.front();
    const ProgramWords meant = as_program(rest).value_or(ProgramWords{"cli", repeatable_command(rest)});
    std::vector<std::string> line{meant.command, "--node", pod};
    line.insert(line.end(), meant.words.begin(), meant.words.end());
    return fail(ErrorCode::usage, fmt::format("unexpected argument '{}'", pod),
                "no instance has this name; a pod is selected with --node", suggest(shell_line(line), pod));
}

Result<void> place_arguments(std::vector<std::string> arguments, const Spec& spec, const Command& command,
                             const Commands& commands, const Suggest& suggest) {
    const auto qualified =
        std::ranges::find_if(arguments, [](const std::string& word) { return split_qualified_name(word).has_value(); });
    const bool may_name_instance = qualified != arguments.end() && command.uses == Uses::target;
    const std::string hint_for_surplus =
        may_name_instance ? "to select an instance, use --instance NAMESPACE/NAME" : "";
    size_t next = 0;
    for (const Positional& place : spec.positionals) {
        if (place.required && next >= arguments.size())
            return fail(ErrorCode::usage, fmt::format("missing argument {}", place.name), place.help);
        while (next < arguments.size()) {
            if (arguments[next].empty() && place.name != "VALUE") return empty_argument(place.name);
            TRY(check_argument(arguments[next], place, command, commands, suggest));
            place.target->push_back(std::move(arguments[next++]));
            if (!place.repeatable) break;
        }
    }
    if (next < arguments.size())
        return fail(ErrorCode::usage, fmt::format("unexpected argument '{}'", printable(arguments[next])),
                    spec.rest_is_argv ? "put -- before the command to run" : "", hint_for_surplus);
    return {};
}

// The flags' values go to their targets.
Result<void> fill_flags(const std::vector<Word>& words, const std::vector<Option>& options, const Command& command) {
    std::vector<std::string> args;
    for (const Word& word : words) {
        if (word.kind != Word::Kind::flag) continue;
        args.push_back(word.name);
        if (word.value) args.push_back(literal_prefix + *word.value);
    }
    std::reverse(args.begin(), args.end());  // CLI11 takes them from the back
    try {
        CLI::App app;
        app.set_help_flag();
        for (const Option& option : options) declare(app, option);
        app.parse(std::move(args));
    } catch (const CLI::ParseError& error) {
        return misuse(error.what(), help_hint(&command));
    }
    for (const Option& option : options) TRY(check_choices(option));
    return {};
}

bool asks_for_help(const std::vector<Word>& words) {
    return has_flag(words, "-h") || has_flag(words, "--help");
}

// Turns the argument INSTANCE, which is words[at], into the flags that it stands for.
Result<void> replace_instance_argument(std::vector<Word>& words, size_t at, Invocation& invocation) {
    const Command& command = *invocation.command;
    const std::string name = words[at].name;
    if (name.empty()) return empty_argument("INSTANCE");
    const bool is_system = invocation.named.find(name) != nullptr;
    const bool is_address = !is_system && (name.find(':') != std::string::npos || name.starts_with('/'));
    const bool is_label = !is_system && (has_flag(words, "--sentinel") || has_flag(words, "--host"));
    if (is_system && command.group == Group::change)
        TRY(check_system_beside_hosts(*invocation.named.find(name), words));
    if (is_label) TRY(check_instance_label(name, words, command, invocation.spec));
    if (is_label && !is_address) invocation.label_argument = name;
    words[at] = {Word::Kind::flag, is_address ? "--host" : "--instance", name};
    invocation.has_address_argument = is_address;
    return {};
}

std::vector<std::string> arguments_among(const std::vector<Word>& words) {
    std::vector<std::string> arguments;
    for (const Word& word : words)
        if (word.kind == Word::Kind::argument) arguments.push_back(word.name);
    return arguments;
}

// Errors in the shared flags are reported when the whole line is parsed.
bool is_instance_in_kubernetes(const std::string& name, std::vector<Word> words, const Command& command,
                               const IsInstance& is_instance) {
    TypedFlags typed;
    const std::vector<Option> options = all_options({}, typed, command.uses, command.group);
    KnownFlags known;
    known.add(options);
    std::erase_if(words, [&](const Word& word) { return !known.has(word.name); });
    if (!fill_flags(words, options, command)) return false;
    const Result<CheckedFlags> checked = check(typed);
    return checked && !checked->globals.without_kubernetes() && is_instance(name, checked->globals);
}

bool has_plain_hosts(const NamedSystem* system) {
    return system != nullptr && (has_flag(system->flags, "--host") || has_flag(system->flags, "--sentinel"));
}

// Replaces the name of a system, as the first argument or as --instance, by its flags; without any target the default
// system applies. Otherwise "status orders" is "status --instance orders", and "status db1:6379" has that --host.
Result<void> resolve_target(std::vector<Word>& words, Invocation& invocation, const std::vector<Option>& options,
                            const Commands& commands, const Environment& environment, const IsInstance& is_instance) {
    const Command& command = *invocation.command;
    const auto has = [&](std::string_view flag) { return has_flag(words, flag); };
    TRY_ASSIGN(invocation.named, read_named_systems(flag_value(words, "--config"), environment));
    const NamedSystems& named = invocation.named;
    const bool is_explicit = std::ranges::any_of(words, selects_target, &Word::name);

    const auto first = std::ranges::find(words, Word::Kind::argument, &Word::kind);
    std::string name = flag_value(words, "--instance");
    const auto names_instance = [&](const std::string& argument) {
        const bool is_qualified = command.uses == Uses::target && !has("--host") && !has("--sentinel") &&
                                  (is_qualified_instance_argument(argument, invocation.spec) ||
                                   has_leading_qualified_name(arguments_among(words), invocation.spec));
        const bool is_system = !is_explicit && named.find(argument) != nullptr;
        if (takes_instance(command, invocation.spec, commands) || is_qualified || is_system) return true;
        const bool is_on_hosts = !is_explicit && has_plain_hosts(named.find(named.default_name));
        if (!is_instance || command.uses != Uses::target || is_on_hosts) return false;
        return may_be_instance_argument(arguments_among(words), invocation.spec) &&
               is_instance_in_kubernetes(argument, words, command, is_instance);
    };
    if (name.empty() && first != words.end() && names_instance(first->name)) {
        name = first->name;
        TRY(replace_instance_argument(words, static_cast<size_t>(first - words.begin()), invocation));
    }
    if (is_explicit) return {};
    const bool is_named = !name.empty();
    const bool allows_default =
        invocation.spec.uses_default_system && invocation.default_system == DefaultSystem::allowed;
    const bool selects_pods = has("-l") || has("--selector") || has_qualified_node(words, options, invocation.spec);
    if (!is_named && allows_default && !selects_pods) name = named.default_name;
    const NamedSystem* system = named.find(name);
    if (system == nullptr || !is_named) invocation.unknown_name = is_named || first == words.end() ? name : first->name;
    if (system == nullptr) return {};
    if (!is_named) invocation.default_system = DefaultSystem::applied;
    std::erase_if(words, [](const Word& word) { return word.kind == Word::Kind::flag && word.name == "--instance"; });
    std::vector<Word> added;
    for (const Word& flag : system->flags) {
        // A command that only reads backups has no target, but may filter by --instance.
        const Option* option = option_named(options, flag.name);
        if (option == nullptr || (command.uses != Uses::target && !is_named)) continue;
        if (has(flag.name) && !is_repeatable(*option)) continue;
        added.push_back(flag);
        if (!has(flag.name)) invocation.flags.globals.system_flags.push_back(flag.name);
    }
    if (option_named(options, "--dir") && !system->dir.empty() && !has("--dir") && !has("--stdout"))
        added.push_back({Word::Kind::flag, "--dir", system->dir});
    words.insert(words.begin(), added.begin(), added.end());
    invocation.flags.globals.system_name = name;
    return {};
}

// --to-instance NAMESPACE/NAME
Result<void> select_other_namespace(const std::vector<Option>& options) {
    const Option* instance = option_named(options, "--to-instance");
    const Option* ns = option_named(options, "--to-namespace");
    if (instance == nullptr || ns == nullptr) return {};
    return take_namespace(*std::get<std::string*>(instance->target), *std::get<std::string*>(ns->target),
                          "--to-namespace");
}

// A flag gets the name that the help shows, and a check the name that plans and journals use.
void normalize_flag(Word& word, const std::vector<Option>& options) {
    const Option* option = word.name.starts_with("--") ? option_named(options, word.name) : nullptr;
    if (option == nullptr) return;
    word.name = shown_flag_names(*option).back();
    if (option->value != "CHECK" || !word.value) return;
    if (const rules::NamedCheck* check = rules::find_named_check(*word.value)) word.value = check->name;
}

// Binds the command and fills everything it declared. Gives what is left to check of the shared flags.
Result<TypedFlags> fill(Invocation& invocation, std::span<const char* const> args, const Commands& commands,
                        const Environment& environment, const IsInstance& is_instance) {
    const Command& command = *invocation.command;
    Spec& spec = invocation.spec;
    TypedFlags typed;
    bind_command(command, spec, typed.change);
    const std::vector<Option> options = all_options(spec.options, typed, command.uses, command.group);
    KnownFlags known, target;
    for (const FlagGroup& group : shared_flags(typed, command.uses, command.group))
        if (group.title != kOutputFlags) target.add(group.options);
    known.add(options);

    TRY_ASSIGN(Words words, tell_apart(args, known, Until::end));
    for (Word& word : words.words) normalize_flag(word, options);
    const Suggest suggest = [&, as_typed = words.words](std::string line, const std::string& guess) {
        return "redisctl " + with_typed_target(std::move(line), guess, as_typed, commands, environment);
    };
    if (command.uses == Uses::target) TRY(check_redis_cli_flags(words.words, known));
    // The value of an unknown flag would be taken for an argument, and get the wrong advice.
    for (const Word& word : words.words)
        if (word.kind == Word::Kind::flag && !known.has(word.name)) return unknown_flag(word.name, known, &command);
    if (!asks_for_help(words.words)) {
        TRY(check_selections(words.words, options));
        if (command.uses == Uses::target || known.has("--dir"))
            TRY(resolve_target(words.words, invocation, options, commands, environment, is_instance));
    }
    TRY(fill_flags(words.words, options, command));
    if (typed.help) return typed;
    TRY(select_other_namespace(spec.options));
    const auto is_verbose = [](const Word& word) { return word.name == "-v" || word.name == "--verbose"; };
    typed.traces = std::ranges::count_if(words.words, is_verbose) > 1;
    for (const Word& word : words.words) {
        const Option* option = option_named(spec.options, word.name);
        if (option && word.value) invocation.values[option->names] = *word.value;
    }
    KnownFlags own;
    own.add(spec.options);
    for (const Word& word : words.words) {
        // --node is not part of the target: another command, such as the watchdog's resume, may refuse it.
        const bool is_own = word.kind == Word::Kind::argument || own.has(word.name) || word.name == "--node";
        if (!is_own && !target.has(word.name)) continue;
        std::vector<std::string>& list = is_own ? typed.own_words : typed.words;
        list.push_back(word.name);
        if (word.value) list.push_back(*word.value);
    }
    if (!words.rest.empty()) {
        typed.own_words.emplace_back("--");
        const std::vector<std::string> rest(words.rest.begin(), words.rest.end());
        // A hint must neither show a secret nor set its mask as the password.
        if (redis::without_secrets(rest) == rest)
            typed.own_words.insert(typed.own_words.end(), rest.begin(), rest.end());
        else
            typed.own_words = {std::string(not_repeatable)};
    }
    std::vector<std::string> arguments = arguments_among(words.words);
    if (spec.rest_is_argv && spec.positionals.empty()) TRY(check_not_kubectl_exec(arguments, words.rest, suggest));
    std::vector<std::string>& rest = spec.rest ? *spec.rest : arguments;
    rest.insert(rest.end(), words.rest.begin(), words.rest.end());
    TRY(place_arguments(std::move(arguments), spec, command, commands, suggest));
    return typed;
}

// Only the servers know whether the argument is a replica, so runner/instance_argument checks it.
void record_instance_argument(Invocation& invocation, const std::string& name) {
    Globals& globals = invocation.flags.globals;
    const std::string flag = master_choice_flag(invocation.spec.options);
    const bool is_chosen = invocation.values.contains(flag) || !globals.nodes.empty();
    if (!is_chosen) globals.instance_argument = {name, flag};
}

Result<Invocation> parse_command(const Command& command, std::span<const char* const> args, const Commands& commands,
                                 const Environment& environment, const IsInstance& is_instance,
                                 DefaultSystem default_system = DefaultSystem::allowed) {
    Invocation invocation;
    invocation.command = &command;
    invocation.default_system = default_system;
    TRY_ASSIGN(const TypedFlags typed, fill(invocation, args, commands, environment, is_instance));
    if (typed.help) {
        invocation.asked = Asked::help;
        return invocation;
    }
    const Globals named = invocation.flags.globals;
    TRY_ASSIGN(invocation.flags, check(typed));
    invocation.flags.globals.system_name = named.system_name;
    invocation.flags.globals.system_flags = named.system_flags;
    invocation.flags.globals.known_systems = invocation.named.names();
    invocation.flags.globals.change = typed.change;
    const Globals& globals = invocation.flags.globals;
    const bool has_typed_master_name =
        !globals.master_name.empty() && std::ranges::count(named.system_flags, "--master-name") == 0;
    invocation.flags.globals.selects_by_master_name = has_typed_master_name && !named.system_name.empty();
    const auto& has_other_target = invocation.spec.has_other_target;
    if (invocation.default_system == DefaultSystem::applied && has_other_target &&
        has_other_target(globals, environment))
        return parse_command(command, args, commands, environment, is_instance, DefaultSystem::ignored);
    const bool has_result = command.group == Group::change || command.kind == "Backup" || command.kind == "BackupCheck";
    if (invocation.flags.prints_result && !has_result)
        return fail(ErrorCode::usage, fmt::format("-o result cannot be used with {}", command.name),
                    "that format is for commands that change an instance, or make or verify a backup", "use --json");
    if (invocation.has_address_argument && globals.hosts.size() == 1)
        record_instance_argument(invocation, net::to_string(globals.hosts.front()));
    if (!invocation.label_argument.empty()) record_instance_argument(invocation, invocation.label_argument);
    // A node in config.yaml must not make the system unusable for commands that only read.
    const bool is_default_node = command.group != Group::change && std::ranges::count(named.system_flags, "--node") > 0;
    if (!invocation.spec.obeys_node && !globals.nodes.empty() && !is_default_node)
        return fail(ErrorCode::usage, fmt::format("--node cannot be used with {}", command.name),
                    "this command either does not act on individual nodes, or takes node names as arguments",
                    help_hint(&command));
    invocation.flags.globals.part_of_name = command.group == Group::look || command.group == Group::judge;
    return invocation;
}

Result<Invocation> parse_named(const Command& command, std::span<const char* const> args, const Commands& commands,
                               const Environment& environment, const IsInstance& is_instance) {
    auto parsed = parse_command(command, args, commands, environment, is_instance);
    if (!parsed && parsed.error().hint.empty()) parsed.error().hint = help_hint(&command);
    return parsed;
}

// Subcommands of Redis's SENTINEL, which runbooks quote, and what they stand for.
struct SentinelSpelling {
    std::string_view word, command;
    const char* argument = nullptr;
};
constexpr std::array sentinel_spellings{SentinelSpelling{"master", "sentinel", "masters"},
                                        SentinelSpelling{"slaves", "sentinel", "replicas"},
                                        SentinelSpelling{"replicas", "sentinel", "replicas"},
                                        SentinelSpelling{"sentinels", "sentinel", "sentinels"},
                                        SentinelSpelling{"ckquorum", "sentinel check"},
                                        SentinelSpelling{"get-master-addr-by-name", "master-info"},
                                        SentinelSpelling{"failover", "failover"}};

// As in redis-cli, the master's name may follow the subcommand, which is args[at].
Result<Invocation> parse_sentinel_spelling(const SentinelSpelling& spelling, std::vector<const char*> args, size_t at,
                                           const Commands& commands, const Environment& environment) {
    const bool has_name = at + 1 < args.size() && args[at + 1][0] != '-';
    const auto word = has_name ? args.insert(args.begin() + static_cast<std::ptrdiff_t>(at) + 1, "--master-name") - 1
                               : args.begin() + static_cast<std::ptrdiff_t>(at);
    if (spelling.argument != nullptr)
        *word = spelling.argument;
    else
        args.erase(word);
    Result<Invocation> parsed = parse_named(*find_command(commands, spelling.command), args, commands, environment, {});
    if (!parsed || !has_name) return parsed;
    parsed->flags.globals.selects_by_master_name = true;
    record_instance_argument(*parsed, parsed->flags.globals.master_name);
    return parsed;
}

// Behind the first word of a family, which stood at `at`: its second word, perhaps behind flags. Without one it is the
// command of the first word alone; where there is none (`bare` is nullptr), only help can be asked for.
Result<Invocation> parse_member(const Command* bare, Family family, std::vector<const char*> args, size_t at,
                                KnownFlags known, const Commands& commands, const Environment& environment,
                                const IsInstance& is_instance) {
    std::vector<std::string> subcommands;
    for (const Command* member : family.members) {
        subcommands.emplace_back(Family::member_name(*member));
        Spec spec;
        bind_command(*member, spec);
        known.add(spec.options);
    }
    // What is wrong with the flags is told when they are read with the command.
    const auto behind = tell_apart(std::span(args).subspan(at), known, Until::first_argument);
    const bool second = behind && !behind->words.empty() && behind->words.back().kind == Word::Kind::argument;
    if (second) {
        const std::string name = family.name + ' ' + behind->words.back().name;
        if (const Command* command = find_command(commands, name)) {
            args.erase(args.begin() + static_cast<std::ptrdiff_t>(at + behind->taken) - 1);
            return parse_named(*command, args, commands, environment, is_instance);
        }
        const auto* spelling =
            std::ranges::find(sentinel_spellings, lower(behind->words.back().name), &SentinelSpelling::word);
        if (family.name == "sentinel" && spelling != sentinel_spellings.end())
            return parse_sentinel_spelling(*spelling, std::move(args), at + behind->taken - 1, commands, environment);
        if (!bare && nearest(behind->words.back().name, subcommands))
            return unknown_command(name, commands, tell_apart(args, known, Until::end), environment);
    }
    if (bare) return parse_named(*bare, args, commands, environment, is_instance);

    const auto all = tell_apart(args, known, Until::end);
    const bool is_help = args.empty() || (!second && all && asks_for_help(all->words));
    const auto is_valid = [&](const Command& member, const std::vector<std::string>& words) {
        std::vector<const char*> line;
        line.reserve(words.size());
        for (const std::string& word : words) line.push_back(word.c_str());
        return parse_command(member, line, commands, environment, {}).has_value();
    };
    if (!is_help) return fail(missing_subcommand(family, args, is_valid));
    Invocation invocation;
    invocation.asked = Asked::help;
    invocation.family = std::move(family);
    return invocation;
}

}  // namespace

Result<Invocation> parse(std::span<const char* const> args, const Commands& commands, const Environment& environment,
                         const IsInstance& is_instance) {
    TypedFlags unused;
    KnownFlags shared;
    shared.add(all_options({}, unused));

    auto before = tell_apart(args, shared, Until::first_argument);
    if (!before) return fail(std::move(before).error().with_hint(help_hint(nullptr)));
    const auto all = tell_apart(args, shared, Until::end);
    // Before any other guess: the command with the nearest spelling would do something else.
    if (all && !has_flag(all->words, "-h")) TRY(check_not_a_synonym(all->words, shared, commands, environment));
    const auto check_all = [&]() -> Result<void> {
        return all ? check_redis_cli_flags(all->words, shared) : Result<void>();
    };
    Invocation invocation;
    invocation.asked = Asked::help;
    for (const Word& word : before->words) {
        if (word.kind == Word::Kind::argument) {
            std::vector<const char*> others(args.begin(), args.end());
            const auto place = others.begin() + static_cast<std::ptrdiff_t>(before->taken) - 1;
            // In "-h redis-master ping", the host only happens to have a command's name.
            const bool has_second_command = place + 1 != others.end() && find_command(commands, place[1]) != nullptr;
            if (has_flag(before->words, "-h") && has_second_command && !find_family(commands, word.name))
                TRY(check_all());
            // "-h status orders" asks for help, "status -h db1" does not.
            for (auto flag = others.begin(); flag != place; ++flag)
                if (std::string_view(*flag) == "-h") *flag = "--help";
            others.erase(place);
            const Command* command = find_command(commands, word.name);
            if (auto family = find_family(commands, command ? command->name : word.name))
                return parse_member(command, std::move(*family), std::move(others), before->taken - 1, shared, commands,
                                    environment, is_instance);
            if (!command && !nearest_command(word.name, commands)) TRY(check_all());
            if (!command) return unknown_command(word.name, commands, all, environment);
            return parse_named(*command, others, commands, environment, is_instance);
        }
        if (word.name == "--version") {
            if (before->words.back().kind == Word::Kind::argument || !before->rest.empty())
                return misuse("--version cannot be used with a command", "omit --version, or use it alone");
            invocation.asked = Asked::version;
            return invocation;
        }
        if (!shared.has(word.name)) {
            TRY(check_all());
            return unknown_flag(word.name, shared, nullptr);
        }
    }
    if (!args.empty() && !asks_for_help(before->words)) return misuse("no command given", help_hint(nullptr));
    return invocation;
}

Result<void> read_values(const Invocation& invocation) {
    for (const Option& option : invocation.spec.options) {
        const auto given = invocation.values.find(option.names);
        if (given == invocation.values.end()) continue;
        const std::string flag = shown_flag_names(option).back();
        TRY(read_value(flag, given->second, option.target));
    }
    return {};
}

}  // namespace redisctl::cli
