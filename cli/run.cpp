#include "cli/run.h"

#include "base/interrupt.h"
#include "base/json_values.h"
#include "base/reasons.h"
#include "base/shell_words.h"
#include "base/trace.h"
#include "cli/all_namespaces.h"
#include "cli/called_as.h"
#include "cli/complete.h"
#include "cli/exit_codes.h"
#include "cli/help.h"
#include "cli/hints.h"
#include "cli/make_words.h"
#include "cli/node_arguments.h"
#include "cli/parser.h"
#include "cli/requested_format.h"
#include "cli/synonyms.h"
#include "generated/version.h"
#include "migrate/joined_instance.h"
#include "output/document.h"
#include "output/json_text.h"
#include "output/messages.h"
#include "output/output.h"
#include "output/terminal.h"
#include "redis/needed_rules.h"
#include "report/change_result.h"
#include "report/result_view.h"
#include "runner/read_only.h"
#include "session/context.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <exception>
#include <optional>
#include <string_view>
#include <vector>

#include <unistd.h>

namespace redisctl::cli {

namespace {

using output::look_at;
using output::Output;
using output::Settings;

int number(ExitCode code) {
    return static_cast<int>(code);
}

Settings settings_for(const CheckedFlags& flags, const Environment& environment) {
    Settings settings;
    settings.format = flags.format;
    settings.path = flags.path;
    settings.columns = flags.columns;
    settings.headers = flags.headers;
    settings.verbosity = flags.verbosity;
    settings.out = look_at(STDOUT_FILENO, flags.color, environment);
    settings.err = look_at(STDERR_FILENO, flags.color, environment);
    return settings;
}

// The same document for every command, because the command may be unknown.
ExitCode print_usage_error(const Error& error, Output& output) {
    output.error(error);
    const ExitCode code = exit_code(error, 0);
    if (!output::is_whole_document(output.settings().format) || output.printed()) return code;
    output::Document document("UsageError", {});
    document.add_error({"", "", error});
    (void)print_document(output, document.json());
    return code;
}

// Prints the error. Scripts also get it as a document, unless the command has printed one or the error is internal.
ExitCode failed(const Error& error, const Command& command, std::string_view context, Output& output) {
    if (error.code == ErrorCode::usage) return print_usage_error(error, output);
    output.error(error);
    ExitCode code = exit_code(error, interrupt::signal_number());
    // A stream of events ends with its result.
    const bool is_open = !output.printed() || (command.kind == "OperationResult" && code != ExitCode::output);
    const bool wanted = output::is_whole_document(output.settings().format) && !command.kind.empty() && is_open;
    if (!wanted || code == ExitCode::internal) return code;
    Result<void> printed;
    if (command.kind == "OperationResult") {
        printed = print_refusal(output, command.name, error, code);
    } else {
        output::Document document(command.kind, context);
        document.add_error({"", "", error});
        printed = output.print(document);
    }
    if (printed) return code;
    output.error(printed.error());
    return exit_code(printed.error(), interrupt::signal_number());
}

// heal only shows its plan without --apply, and guard --print-values starts no guard. harden --remove is a change.
bool only_prints(const Spec& spec) {
    const auto flag = [&](std::string_view name) -> std::optional<bool> {
        const auto option = std::ranges::find(spec.options, name, &Option::names);
        if (option == spec.options.end()) return std::nullopt;
        const auto* target = std::get_if<bool*>(&option->target);
        return target == nullptr ? std::nullopt : std::optional(**target);
    };
    return flag("--print-values") == true || (flag("--apply") == false && flag("--remove") != true);
}

bool only_plans(const Invocation& invocation) {
    return invocation.flags.globals.change.dry_run || only_prints(invocation.spec);
}

// --read-only as the variable that says the same.
Environment with_read_only(const Environment& environment, bool read_only) {
    if (!read_only) return environment;
    return [&environment](const char* name) {
        return std::string_view(name) == changes::kReadOnlyVariable ? std::optional<std::string>(changes::kReadOnlyFlag)
                                                                    : environment(name);
    };
}

// No target was found: says which systems config.yaml has, or which one may have been meant.
Error with_named_systems(Error error, const Invocation& invocation) {
    const std::vector<std::string> names = invocation.named.names();
    const bool has_no_target = error.reason == reasons::no_kubeconfig;
    if (names.empty() || !invocation.flags.globals.system_name.empty()) return error;
    const std::optional<std::string> meant = nearest(invocation.unknown_name, names);
    if (invocation.unknown_name.empty() || !meant) {
        if (has_no_target)
            error.hint = fmt::format("name a system ({}): {}\n{}", fmt::join(names, ", "),
                                     Hint::again("--instance", "NAME"), error.hint);
        return error;
    }
    error.cause = has_no_target ? "" : error.message + (error.cause.empty() ? "" : ": " + error.cause);
    error.message = fmt::format("unknown system '{}'; did you mean '{}'?", invocation.unknown_name, *meant);
    error.hint = Hint("help", "systems");
    return error;
}

std::optional<Error> as_subcommand(const Command& command, Globals globals, const Environment& environment) {
    // The hints must not repeat the name, which no instance has.
    const std::string word = std::exchange(globals.instance, {});
    const Hint::Renderer renderer(
        [&](const Hint& hint) { return render_hint(hint, command, globals, name_in(environment)); });
    return guessed_subcommand(command.name, word);
}

ExitCode run_command(const Invocation& invocation, const Environment& outside, Output& output) {
    const Command& command = *invocation.command;
    const Environment environment = with_read_only(outside, invocation.flags.read_only);
    Globals globals = invocation.flags.globals;
    globals.change.dry_run = only_plans(invocation);
    redis::needed_acl_rules() = redis::acl_rules_of(command.name);
    for (const Error& warning : invocation.named.warnings) output.warn(warning);
    // Here, so that no command can forget it. Those that change something only at times ask for themselves.
    if (command.group == Group::change && !globals.change.dry_run)
        if (const Result<void> allowed = changes::changes_allowed(environment); !allowed)
            return failed(allowed.error(), command, {}, output);
    // The first argument may be a key or a parameter, or a mistyped name of another system than the default.
    if (const auto meant = nearest(invocation.unknown_name, invocation.named.names());
        meant && !globals.system_name.empty() && *meant != globals.system_name)
        output.note(fmt::format("using the default system '{}'; did you mean '{}'?", globals.system_name, *meant));
    // The tools wait for nothing, so Ctrl-C may end them as it ends any program.
    if (command.uses == Uses::target) interrupt::install();
    std::optional<trace::Sink> trace_sink;
    if (invocation.flags.traces) trace_sink.emplace([&output](std::string_view line) { output.detail(line); });
    Context context(command.name, std::move(globals), output, environment);
    context.join_systems = migrate::join_instances;
    if (command.group == Group::change) context.track_changes();
    // An operation that is taken up again knows its target only when its journal is read.
    const Hint::Renderer renderer(
        [&](const Hint& hint) { return render_hint(hint, command, context.globals(), name_in(environment)); });
    if (const Result<void> valid = read_values(invocation); !valid) return failed(valid.error(), command, {}, output);
    const Result<ExitCode> result = run_on_targets(invocation, context);
    if (!result) {
        const Error& error = result.error();
        const bool is_about_target = error.reason == reasons::no_kubeconfig ||
                                     (!invocation.flags.globals.instance.empty() && error.code == ErrorCode::not_found);
        if (!is_about_target) return failed(error, command, context.kube_context(), output);
        const std::optional<Error> guess = as_subcommand(command, context.globals(), environment);
        return failed(guess.value_or(with_named_systems(error, invocation)), command, context.kube_context(), output);
    }
    // Nodes that were not asked any more did not fail to answer. A change knows by itself what an interrupt means.
    // So does the recorder, for which it is the normal end.
    const bool handles_interrupt = command.group == Group::change || command.name == "backup aof";
    if (interrupt::count() > 0 && !handles_interrupt && *result != ExitCode::ok)
        return exit_code({ErrorCode::interrupted, {}, {}, {}, {}}, interrupt::signal_number());
    return *result;
}

// What was typed with make's variables runs in redisctl's own words, which are shown.
Result<Invocation> parse_also_make(std::span<const char* const> args, const Environment& environment,
                                   const Commands& commands, std::string& note) {
    TRY_ASSIGN(const std::optional<FromMake> ours, from_make(args, commands));
    const IsInstance is_instance = [&](const std::string& name, const Globals& target) {
        return is_listed_instance(name, target, environment);
    };
    if (!ours) return parse(args, commands, environment, is_instance);
    std::vector<const char*> words;
    for (const std::string& word : ours->words) words.push_back(word.c_str());
    const std::string then = ours->next.empty() ? "" : "; then " + ours->next;
    note = fmt::format("the equivalent command is: {} {}{}", name_in(environment), shell_line(ours->words), then);
    return parse(words, commands, environment);
}

ExitCode run_if_valid(const Result<Invocation>& parsed, const Environment& environment, Output& output) {
    return parsed ? run_command(*parsed, environment, output) : print_usage_error(parsed.error(), output);
}

ExitCode run_with_result(const Result<Invocation>& parsed, const Environment& environment, Output& output) {
    Json documents = Json::array();
    output.collect_into(&documents);
    FinishedCommand finished;
    finished.exit_code = run_if_valid(parsed, environment, output);
    output.collect_into(nullptr);
    finished.warnings = output.warnings();
    finished.notes = output.plan_notes();
    if (parsed) {
        finished.name = parsed->command->name;
        finished.is_dry_run = only_plans(*parsed);
    }
    const Result<void> written =
        output.write(output::json_text(change_result(finished, documents), output::Layout::indented));
    if (written) return finished.exit_code;
    output.error(written.error());
    return finished.exit_code == ExitCode::ok ? exit_code(written.error(), 0) : finished.exit_code;
}

ExitCode answer(std::span<const char* const> args, const Environment& environment, const Commands& commands) {
    std::string note;
    auto parsed = parse_also_make(args, environment, commands, note);
    if (parsed && parsed->asked == Asked::run)
        if (Result<void> resolved = resolve_node_arguments(*parsed, environment); !resolved)
            parsed = fail(std::move(resolved).error());
    const CheckedFlags flags = parsed ? parsed->flags : requested_format(args);
    Output output(settings_for(flags, environment));
    if (!note.empty()) output.note(note);
    if (flags.prints_result) return run_with_result(parsed, environment, output);
    if (!parsed || parsed->asked == Asked::run) return run_if_valid(parsed, environment, output);

    size_t width = help_width(output.settings().out.columns);
    std::string text = fmt::format("redisctl {} ({})\n", kVersion, build_commit);
    if (parsed->asked == Asked::help)
        text = in_name_of(name_in(environment), parsed->command  ? command_help(*parsed->command, commands, width)
                                                : parsed->family ? family_help(*parsed->family, width)
                                                                 : first_help(commands, width));
    auto written = output.write(text);
    if (written) return ExitCode::ok;
    output.error(written.error());
    return exit_code(written.error(), 0);
}

ExitCode bug(std::string_view what, const Environment& environment) {
    Output output(settings_for({}, environment));
    output.error({ErrorCode::internal,
                  "internal error in redisctl; it is unknown whether anything was changed",
                  std::string(what),
                  "report this with the command line and the output of redisctl version --client",
                  {}});
    return ExitCode::internal;
}

}  // namespace

int run(std::span<const char* const> argv, const Environment& environment, const Commands& commands) {
    try {
        const std::span<const char* const> args = argv.empty() ? argv : argv.subspan(1);
        if (const auto whom = args.empty() ? std::nullopt : asks_to_complete(args.front())) {
            complete(args.subspan(1), *whom, environment, commands);
            return number(ExitCode::ok);
        }
        return number(answer(args, with_name(environment, called_as(argv.empty() ? "" : argv.front())), commands));
    } catch (const std::exception& error) {
        return number(bug(error.what(), environment));
    } catch (...) {
        return number(bug("unknown exception", environment));
    }
}

}  // namespace redisctl::cli
