#include "base/input_text.h"
#include "base/json_values.h"
#include "base/reasons.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "commands/inspect/exec_checks.h"
#include "commands/inspect/program_words.h"
#include "commands/inspect/prompt.h"
#include "commands/inspect/reply_text.h"
#include "observe/observe.h"
#include "redis/command_facts.h"
#include "redis/command_keys.h"
#include "redis/reply_error.h"
#include "redis/sensitive.h"
#include "report/node_rows.h"
#include "session/node_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

using redis::Danger;

struct ExecOptions {
    std::vector<std::string> command;
    bool master = false, replicas = false, all = false;
    std::optional<int64_t> database;
    std::string value_file;
    ExecConsent consent;
};

// A hint that left these out would send the command to another node or database.
Hint::Words selection_flags(const Context& context, const ExecOptions& options) {
    Hint::Words words;
    for (const std::string& node : context.globals().nodes) words.insert(words.end(), {"--node", node});
    if (options.replicas) words.emplace_back("--replicas");
    if (options.all) words.emplace_back("--all-nodes");
    if (options.database) words.insert(words.end(), {"--db", std::to_string(*options.database)});
    return words;
}

Result<void> check_words(const Context& context, const ExecOptions& options) {
    if (options.command.empty())
        return fail(ErrorCode::usage, "no command given", "put the Redis command after --",
                    Hint("cli", "--", "INFO", "memory") + "; for a prompt: " + Hint("cli"));
    if (const std::optional<ProgramWords> meant = as_program(options.command)) {
        const ExecOptions repeated = meant->command == "cli" ? options : ExecOptions();
        return fail(ErrorCode::usage,
                    fmt::format("{} is a program, not a Redis command", printable(options.command[0])),
                    "the words after -- are sent to Redis",
                    Hint(meant->command, selection_flags(context, repeated), meant->words));
    }
    if (options.master + options.replicas + options.all > 1)
        return fail(ErrorCode::usage, "--master, --replicas and --all-nodes cannot be used together");
    const std::string name = printable(options.command.front());
    const std::string subcommand =
        lower(name) == "client" && options.command.size() > 1 ? ' ' + options.command[1] : "";
    switch (redis::danger_of(options.command)) {
        case Danger::changes_roles:
            return fail(
                Error{ErrorCode::refused, fmt::format("redisctl does not send {}", name),
                      "this command would change replication without any safety checks",
                      fmt::format("{}, {}, or {}", Hint("failover"), Hint("resync-replica", "NODE"), Hint("heal")),
                      "CHANGES_ROLES"});
        case Danger::session:
            return fail(Error{ErrorCode::refused,
                              fmt::format("redisctl does not send {}{}", name, printable(subcommand)),
                              "this command either streams indefinitely or only changes the connection's state; run it "
                              "from the interactive prompt",
                              lower(name) == "select"    ? Hint("cli", "--db", "N", "--", "COMMAND").text()
                              : lower(name) == "monitor" ? Hint("monitor").text()
                                                         : "",
                              "ABOUT_THE_SESSION"});
        default:
            return {};
    }
}

// Selects nodes by --node or by role. The default is the master, even if it is the only node.
Result<std::vector<ExecTarget>> targets_of(const Observation& seen, const ExecOptions& options, const Globals& globals,
                                           const NodeNames& wanted) {
    std::vector<ExecTarget> targets;
    for (size_t i = 0; i < seen.instances.size(); i++) {
        // Sentinels are selected only by name: --all means all Redis nodes.
        if (!globals.nodes.empty())
            for (const fleet::Node& sentinel : seen.instances[i].sentinels)
                if (wanted.has(sentinel)) targets.push_back({i, &sentinel, nullptr});
        const InstanceState& state = seen.instances[i];
        const bool by_role = globals.nodes.empty() && !options.all;
        if (by_role && !options.replicas && state.masters.agreed.empty())
            return fail(observe::unknown_master(state, Hint::again("--node", "NODE")));
        for (const NodeState& node : state.nodes) {
            const auto found = std::ranges::find(state.nodes, node.name, &fleet::Node::name);
            if (found == state.nodes.end()) continue;
            const ExecTarget target{i, &*found, &node};
            if (!wanted.has(node)) continue;
            if (options.replicas && target.role() != redis::Role::replica) continue;
            const bool only_master = options.master || (by_role && !options.replicas);
            if (only_master && node.name != state.masters.agreed) continue;
            targets.push_back(target);
        }
    }
    if (targets.empty())
        return fail(
            Error{ErrorCode::not_found, "no matching node to send the command to", {}, Hint("replication-info"), {}});
    return targets;
}

// Masks passwords in CONFIG GET replies, as other commands do.
redis::Value without_secrets(redis::Value reply, const redis::Request& command) {
    const size_t at = lower(command[0]) == "sentinel" ? 1 : 0;
    if (command.size() < at + 2 || lower(command[at]) != "config" || lower(command[at + 1]) != "get") return reply;
    for (size_t i = 0; i + 1 < reply.elements.size(); i += 2)
        if (redis::is_secret_parameter(reply.elements[i].text) && !reply.elements[i + 1].text.empty())
            reply.elements[i + 1].text = redis::hidden;
    return reply;
}

bool reads_slow_log(const redis::Request& command) {
    const std::string name = lower(command[0]);
    return (name == "slowlog" || name == "commandlog") && command.size() > 1 && lower(command[1]) == "get";
}

// An entry has its ID, time, duration and arguments first.
redis::Value without_logged_values(redis::Value reply) {
    for (redis::Value& entry : reply.elements) {
        if (entry.elements.size() < 4) continue;
        std::vector<redis::Value>& arguments = entry.elements[3].elements;
        redis::Request logged;
        for (const redis::Value& argument : arguments) logged.push_back(argument.text);
        const redis::Request shown = redis::slow_command_without_values(logged);
        for (size_t i = 0; i < arguments.size(); i++) arguments[i].text = shown[i];
    }
    return reply;
}

// Unlike a command that redisctl has chosen, this one may be misspelled.
Error error_of_typed_command(const redis::Value& reply, const std::string& name) {
    Error error = redis::reply_error(reply, name);
    if (error.reason != reasons::unknown_command || lower(name) == "sentinel") return error;
    error.message = fmt::format("the node does not recognize {}", printable(name));
    error.hint = "check its spelling; it may also need a module or a newer version, or be disabled by rename-command";
    return error;
}

// Returns the last reply, or the error. A connection may have failed after the command ran.
Result<redis::Value> reply_of(const fleet::Outcome& outcome, const redis::Request& command) {
    TRY(outcome.replies);
    for (const redis::Value& reply : *outcome.replies)
        if (reply.is_error()) return fail(error_of_typed_command(reply, command.front()));
    if (reads_slow_log(command)) return without_logged_values(outcome.replies->back());
    return without_secrets(outcome.replies->back(), command);
}

Result<ExitCode> run(Context& context, ExecOptions options) {
    TRY(check_words(context, options));
    if (!options.value_file.empty()) {
        TRY_ASSIGN(std::string value, text_of_file(options.value_file));
        options.command.push_back(without_line_end(std::move(value)));
        TRY(check_words(context, options));
    }
    TRY_ASSIGN(const Observation seen, observe::observe(context, {}));
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context.globals().nodes));
    TRY_ASSIGN(const std::vector<ExecTarget> targets, targets_of(seen, options, context.globals(), wanted));
    TRY(check_exec(context, seen.instances, targets, options.command, options.consent));

    std::vector<redis::Request> requests;
    if (options.database) requests.push_back({"SELECT", std::to_string(*options.database)});
    requests.push_back(options.command);
    std::vector<fleet::Call> calls;
    calls.reserve(targets.size());
    for (const ExecTarget& target : targets) calls.push_back({target.node, requests});
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);

    output::Document document("Exec", context.kube_context());
    if (seen.instances.size() > 1) document.name_instances();
    Answered answered;
    std::string text;
    std::vector<Json> items(seen.instances.size());
    for (size_t i = 0; i < targets.size(); i++) {
        const ExecTarget& target = targets[i];
        const InstanceState& state = seen.instances[target.instance];
        const Result<redis::Value> reply = reply_of(outcomes[i], options.command);
        const std::optional<Error> error = reply ? std::nullopt : std::optional(reply.error());
        answered.count(error);
        if (error) document.add_error({state.full_name(), target.node->name, *error});
        Json& item = items[target.instance];
        if (item.is_null())
            item = {{"instance", state.name}, {"namespace", text_or_null(state.ns)}, {"nodes", Json::array()}};
        item["nodes"].push_back({{"name", target.node->name},
                                 {"kind", target.is_sentinel() ? "sentinel" : "redis"},
                                 {"role", redis::role_name(target.role())},
                                 {"reply", reply ? reply_json(*reply) : Json(nullptr)},
                                 {"error", error_or_null(error, target.node->name)}});
        const std::string label = wanted.label(*target.node);
        document.add_name(label);
        if (!reply) continue;
        if (targets.size() > 1) text += fmt::format("# {} ({})\n", label, target.role_word());
        text += reply_text(*reply);
    }
    for (Json& item : items)
        if (!item.is_null()) document.add_item(std::move(item));
    document.set_text(std::move(text));
    if (reads_slow_log(options.command))
        context.messages().note("values are shown as their sizes",
                                "to show them: " + Hint("slowlog", "--values") + "; or at the prompt: " + Hint("cli"));
    return print_shown(context, document, answered);
}

void add_exec_options(Spec& spec, const std::shared_ptr<ExecOptions>& options) {
    spec.options = {
        {"--master", "", "Send the command to the master (default)", &options->master},
        {"--replicas", "", "Send the command to all replicas", &options->replicas},
        {"--all-nodes,--all", "", "Send the command to all nodes", &options->all},
        database_option(options->database),
        {"--value-file", "FILE", "Read the last argument, such as a password, from a file", &options->value_file},
        {"-y,--yes", "", "Do not prompt before a write to several instances, with -A or -l", &options->consent.yes},
        {"--confirm", "INSTANCE", "Confirm a command that can lose data", &options->consent.confirm}};
    spec.rest_is_argv = true;
    spec.rest = &options->command;
}

}  // namespace

void bind_cli(Spec& spec) {
    auto options = std::make_shared<ExecOptions>();
    add_exec_options(spec, options);
    spec.rest_is_optional = true;
    spec.description =
        "Without a command, it starts redis-cli with the right address and password. A command after -- is sent "
        "without a plan or a verification.\n"
        "It does not send commands that change replication, such as REPLICAOF, after --. Use failover or heal for "
        "those.";
    spec.examples = {"redisctl cli", "redisctl cli --node redis-1 --db 2", "redisctl cli -- GET greeting"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) -> Result<ExitCode> {
        if (!options->command.empty()) return run(context, *options);
        if (options->replicas || options->all || !options->value_file.empty() ||
            output::is_document(context.output().settings().format))
            return check_words(context, *options).transform([] { return ExitCode::usage; });
        return run_prompt(context, options->database);
    };
}

void bind_exec(Spec& spec) {
    auto options = std::make_shared<ExecOptions>();
    add_exec_options(spec, options);
    spec.examples = {"redisctl exec -- GET greeting", "redisctl exec --all-nodes -- INFO memory",
                     "redisctl exec --node redis-1 --json -- CONFIG GET maxmemory",
                     "redisctl exec --node redis-sentinel-0 -- SENTINEL MASTERS"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
