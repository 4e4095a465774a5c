#include "base/input_text.h"
#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "commands/inspect/prompt.h"
#include "commands/inspect/reply_text.h"
#include "observe/observe.h"
#include "redis/command_facts.h"
#include "redis/reply_error.h"
#include "redis/sensitive.h"
#include "report/consent.h"
#include "report/node_rows.h"
#include "runner/read_only.h"
#include "session/node_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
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
    std::string confirm, value_file;
};

// A node that receives the command, and its observed state.
struct Target {
    size_t instance;
    const fleet::Node* node;
    const NodeState* state;  // nullptr: a Sentinel

    bool is_sentinel() const { return state == nullptr; }
    redis::Role role() const { return state && state->view ? state->view->role : redis::Role::unknown; }
    std::string_view role_word() const { return is_sentinel() ? "sentinel" : redis::role_name(role()); }
};

Result<void> check_words(const ExecOptions& options) {
    if (options.command.empty())
        return fail(ErrorCode::usage, "no command given", "put the Redis command after --",
                    Hint("exec", "--", "INFO", "memory") + "; for a prompt: " + Hint("cli"));
    if (options.master + options.replicas + options.all > 1)
        return fail(ErrorCode::usage, "--master, --replicas and --all-nodes cannot be used together");
    const std::string name = printable(options.command.front());
    const std::string subcommand =
        lower(name) == "client" && options.command.size() > 1 ? ' ' + options.command[1] : "";
    switch (redis::danger_of(options.command)) {
        case Danger::changes_roles:
            return fail(
                Error{ErrorCode::refused, fmt::format("exec does not send {}", name),
                      "this command would change replication without any safety checks",
                      fmt::format("{}, {}, or {}", Hint("failover"), Hint("resync-replica", "NODE"), Hint("heal")),
                      "CHANGES_ROLES"});
        case Danger::session:
            return fail(Error{ErrorCode::refused, fmt::format("exec does not send {}{}", name, printable(subcommand)),
                              "this command either streams indefinitely or only changes the connection's state; run it "
                              "from the interactive prompt",
                              lower(name) == "select"    ? Hint("exec", "--db", "N", "--", "COMMAND").text()
                              : lower(name) == "monitor" ? Hint("monitor").text()
                                                         : "",
                              "ABOUT_THE_SESSION"});
        default:
            return {};
    }
}

// Selects nodes by --node or by role. The default is the master, even if it is the only node.
Result<std::vector<Target>> targets_of(const Observation& seen, const ExecOptions& options, const Globals& globals) {
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, globals.nodes));
    std::vector<Target> targets;
    for (size_t i = 0; i < seen.instances.size(); i++) {
        // Sentinels are selected only by name: --all means all Redis nodes.
        if (!globals.nodes.empty())
            for (const fleet::Node& sentinel : seen.instances[i].sentinels)
                if (wanted.has(sentinel.name)) targets.push_back({i, &sentinel, nullptr});
        const InstanceState& state = seen.instances[i];
        const bool by_role = globals.nodes.empty() && !options.all;
        if (by_role && !options.replicas && state.masters.agreed.empty())
            return fail(observe::unknown_master(state, Hint::again("--node", "NODE")));
        for (const NodeState& node : state.nodes) {
            const auto found = std::ranges::find(state.nodes, node.name, &fleet::Node::name);
            if (found == state.nodes.end()) continue;
            const Target target{i, &*found, &node};
            if (!wanted.has(node.name)) continue;
            if (options.replicas && target.role() != redis::Role::replica) continue;
            const bool only_master = options.master || (by_role && !options.replicas);
            if (only_master && node.name != state.masters.agreed) continue;
            targets.push_back(target);
        }
    }
    if (targets.empty())
        return fail(Error{ErrorCode::not_found, "no matching node to send the command to", {}, Hint("role"), {}});
    return targets;
}

// Redis 8 and Valkey 9, src/sentinel.c: sentinelcmds and sentinelCommand.
constexpr std::array<std::string_view, 10> reading{"acl whoami", "acl list", "client id", "client info", "client list",
                                                   "command",    "hello",    "info",      "ping",        "role"};
constexpr std::array<std::string_view, 13> reading_sentinel{"ckquorum",
                                                            "config get",
                                                            "get-master-addr-by-name",
                                                            "get-primary-addr-by-name",
                                                            "help",
                                                            "info-cache",
                                                            "master",
                                                            "masters",
                                                            "myid",
                                                            "pending-scripts",
                                                            "primaries",
                                                            "replicas",
                                                            "sentinels"};

std::optional<Hint> command_replacing(std::string_view subcommand) {
    if (subcommand == "failover") return Hint("failover");
    if (subcommand == "reset") return Hint("sentinel reset");
    if (subcommand == "set" || subcommand == "flushconfig") return Hint("sentinel set", "NAME", "VALUE");
    if (subcommand == "monitor" || subcommand == "remove") return Hint("sentinel sync");
    return std::nullopt;
}

template <size_t size>
bool has(const std::array<std::string_view, size>& names, const redis::Request& command, size_t from) {
    const std::string first = command.size() > from ? lower(command[from]) : std::string();
    const std::string both = command.size() > from + 1 ? first + ' ' + lower(command[from + 1]) : first;
    return std::ranges::find(names, first) != names.end() || std::ranges::find(names, both) != names.end();
}

// Whether the command changes a Sentinel's credentials or addresses. redisctl has no command for that, so it is allowed
// with --confirm.
bool repairs_sentinel_links(const redis::Request& command) {
    const auto word = [&](size_t i) { return i < command.size() ? lower(command[i]) : std::string(); };
    if (word(0) == "acl") return word(1) == "setuser";
    if (word(0) != "sentinel") return false;
    return (word(1) == "config" && word(2) == "set") ||
           (word(1) == "set" && command.size() == 5 && (word(3) == "auth-user" || word(3) == "auth-pass"));
}

Danger danger_to(const redis::Request& command) {
    return repairs_sentinel_links(command) ? Danger::destroys : redis::danger_of(command);
}

// Apart from link repairs, only reads may go to a Sentinel. Errors: refused, with the redisctl command to use instead.
Result<void> allowed_on_sentinel(const redis::Request& command) {
    if (repairs_sentinel_links(command)) return {};
    const bool is_sentinel = lower(command.front()) == "sentinel";
    const std::string word = is_sentinel && command.size() > 1 ? lower(command[1]) : std::string();
    if (is_sentinel ? word == "slaves" || has(reading_sentinel, command, 1) : has(reading, command, 0)) return {};
    const std::optional<Hint> ours = command_replacing(word);
    return fail(Error{ErrorCode::refused,
                      fmt::format("{}{} cannot be sent to a Sentinel", printable(command.front()),
                                  word.empty() ? "" : ' ' + printable(command[1])),
                      ours ? "use the equivalent redisctl command, which runs safety checks"
                           : "only read-only commands are sent to Sentinels",
                      ours.value_or(Hint("sentinel")), "CHANGES_SENTINEL"});
}

// Refuses writes on replicas, and on all nodes in read-only mode. The node's command table defines what is a write.
Result<void> refuse_writes(Context& context, const std::vector<Target>& targets, const redis::Request& command) {
    for (const Target& target : targets)
        if (target.is_sentinel()) TRY(allowed_on_sentinel(command));
    Result<void> allowed = changes::changes_allowed(context.environment());
    if (!allowed && danger_to(command) != Danger::none) return allowed;
    std::vector<fleet::Call> calls;
    for (const Target& target : targets)
        if (!target.is_sentinel() && (!allowed || target.role() == redis::Role::replica))
            calls.push_back({target.node, {redis::command_info_request(command)}});
    if (calls.empty()) return {};
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);
    for (size_t i = 0; i < outcomes.size(); i++) {
        const std::optional<bool> writes =
            outcomes[i].replies ? redis::may_write(outcomes[i].replies->front(), command) : std::nullopt;
        if (!allowed && writes.value_or(true)) return allowed;
        if (writes.value_or(false))
            return fail(Error{ErrorCode::refused,
                              fmt::format("{} cannot be sent to {}", printable(command.front()), calls[i].node->name),
                              "it is a write command, and a replica either rejects writes or loses them later",
                              Hint("exec", "--master", "--") + " …", "WRITE_TO_REPLICA"});
    }
    return {};
}

Result<void> consent_to(const Observation& seen, const std::vector<Target>& targets, const ExecOptions& options) {
    const Danger danger = danger_to(options.command);
    if (danger == Danger::none) return {};
    const InstanceState& state = seen.instances[targets.front().instance];
    std::string names;
    for (const Target& target : targets) {
        if (target.instance != targets.front().instance)
            return fail(
                Error{ErrorCode::refused,
                      fmt::format("{} cannot be sent to several instances at once", printable(options.command.front())),
                      {},
                      Hint::again("--instance", "NAME"),
                      "SEVERAL_INSTANCES"});
        names += fmt::format("{}{} ({})", names.empty() ? "" : ", ", target.node->name, target.role_word());
    }
    const std::string name = printable(options.command.front());
    return ask_for_name(
        state.name, options.confirm,
        danger == Danger::blocks
            ? fmt::format("{} blocks all clients. It will run on {}.\n", name, names)
            : fmt::format("{} can destroy data or stop the service. It will run on {}.\n", name, names));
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

// Returns the last reply, or the error. A connection may have failed after the command ran.
Result<redis::Value> reply_of(const fleet::Outcome& outcome, const redis::Request& command) {
    TRY(outcome.replies);
    for (const redis::Value& reply : *outcome.replies)
        if (reply.is_error()) return fail(redis::reply_error(reply, command.front()));
    return without_secrets(outcome.replies->back(), command);
}

Result<ExitCode> run(Context& context, ExecOptions options) {
    TRY(check_words(options));
    if (!options.value_file.empty()) {
        TRY_ASSIGN(std::string value, text_of_file(options.value_file));
        options.command.push_back(without_line_end(std::move(value)));
        TRY(check_words(options));
    }
    TRY_ASSIGN(const Observation seen, observe::observe(context, {}));
    TRY_ASSIGN(const std::vector<Target> targets, targets_of(seen, options, context.globals()));
    TRY(refuse_writes(context, targets, options.command));
    TRY(consent_to(seen, targets, options));

    std::vector<redis::Request> requests;
    if (options.database) requests.push_back({"SELECT", std::to_string(*options.database)});
    requests.push_back(options.command);
    std::vector<fleet::Call> calls;
    calls.reserve(targets.size());
    for (const Target& target : targets) calls.push_back({target.node, requests});
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);

    output::Document document("Exec", context.kube_context());
    Answered answered;
    std::string text;
    std::vector<Json> items(seen.instances.size());
    for (size_t i = 0; i < targets.size(); i++) {
        const Target& target = targets[i];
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
        document.add_name(target.node->name);
        if (!reply) continue;
        if (targets.size() > 1) text += fmt::format("# {} ({})\n", target.node->name, target.role_word());
        text += reply_text(*reply);
    }
    for (Json& item : items)
        if (!item.is_null()) document.add_item(std::move(item));
    document.set_text(std::move(text));
    return print_shown(context, document, answered);
}

void add_exec_options(Spec& spec, const std::shared_ptr<ExecOptions>& options) {
    spec.options = {
        {"--master", "", "Send the command to the master (default)", &options->master},
        {"--replicas", "", "Send the command to all replicas", &options->replicas},
        {"--all-nodes,--all", "", "Send the command to all nodes", &options->all},
        database_option(options->database),
        {"--value-file", "FILE", "Read the last argument, such as a password, from a file", &options->value_file},
        {"--confirm", "INSTANCE", "Confirm a command that can lose data", &options->confirm}};
    spec.rest_is_argv = true;
    spec.rest = &options->command;
}

}  // namespace

void bind_cli(Spec& spec) {
    auto options = std::make_shared<ExecOptions>();
    add_exec_options(spec, options);
    spec.rest_is_optional = true;
    spec.examples = {"redisctl cli", "redisctl cli --node redis-1 --db 2", "redisctl cli -- GET greeting"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) -> Result<ExitCode> {
        if (!options->command.empty()) return run(context, *options);
        if (options->replicas || options->all || !options->value_file.empty() ||
            output::is_document(context.output().settings().format))
            return check_words(*options).map([] { return ExitCode::usage; });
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
