#include "config/change.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "config/lasting.h"
#include "config/parameters.h"
#include "config/risks.h"
#include "observe/persistence_at_start.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"
#include "rules/condition/lasting_persistence.h"
#include "session/node_names.h"
#include "session/unsaved_writes.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

namespace redisctl {

Result<std::vector<NodeToSet>> nodes_to_set(const Context& context, const Observation& seen,
                                            const std::function<bool(const std::string& name)>& wanted) {
    TRY_ASSIGN(const NodeNames names, NodeNames::among(seen.found, {}, context.globals().nodes));
    const std::vector<NodeState>& states = seen.state().nodes;
    if (const Error* denied = denied_everywhere(seen.state()))
        return fail(Error{ErrorCode::refused, denied->message, denied->cause, denied->hint, reasons::node_silent});
    std::vector<NodeToSet> nodes;
    for (const fleet::Node& node : seen.state().nodes) {
        const auto known = std::ranges::find(states, node.name, &NodeState::name);
        if (!names.has(node) || known == states.end() || !wanted(node.name)) continue;
        if (!known->view)
            return fail(Error{ErrorCode::refused, fmt::format("{} does not respond", node.name),
                              known->error() ? known->error()->message : std::string(),
                              "select the nodes to change: --node NODE", reasons::node_silent});
        nodes.push_back({&node, known->view->role});
    }
    std::ranges::stable_partition(nodes, [](const NodeToSet& one) { return one.role != redis::Role::master; });
    return nodes;
}

Result<std::string> setting_of(const redis::Value& reply, const std::string& parameter) {
    TRY_ASSIGN(const redis::InfoFields pairs, redis::read_pairs(reply, "CONFIG"));
    const auto found = pairs.find(parameter);
    if (found != pairs.end()) return found->second;
    return fail({ErrorCode::refused, fmt::format("unknown parameter {}", printable(parameter)), "",
                 "to list all parameters: " + Hint("config get"), "NO_PARAMETER"});
}

bool same_setting(std::string_view written, std::string_view said) {
    const Result<uint64_t> wanted = parse_bytes(written);
    return (wanted && std::to_string(*wanted) == said) || lower(said) == lower(written);
}

namespace {

constexpr Millis set_in{5'000};

fleet::Outcome ask(Context& context, const fleet::Node& node, std::vector<redis::Request> requests) {
    const fleet::Call call{&node, std::move(requests)};
    return std::move(context.fleet().exec({&call, 1}, Deadline::after(set_in)).front());
}

fleet::Outcome set_and_get(Context& context, const SettingChange& change, const std::string& value) {
    return ask(context, *change.node,
               {{"CONFIG", "SET", change.parameter, value}, {"CONFIG", "GET", change.parameter}});
}

bool says_only_at_start(const redis::Value& reply) {
    return reply.text.find("immutable config") != std::string::npos ||
           reply.text.find("Unsupported CONFIG parameter") != std::string::npos;
}

// On failure, returns false and stores the error in `change`: the server's, the connection's, or NOT_TAKEN.
bool apply(Context& context, SettingChange& change) {
    const auto [replies, took, sent] = set_and_get(context, change, change.value);
    change.set = replies ? !replies->front().is_error() : sent;
    if (!replies) {
        change.error = replies.error();
    } else if (replies->front().is_error()) {
        change.only_at_start = says_only_at_start(replies->front());
        change.error = redis::reply_error(replies->front(), "CONFIG SET");
    } else if (Result<std::string> after = setting_of(replies->back(), change.parameter)) {
        change.after = std::move(*after);
    } else {
        change.error = after.error();
    }
    const bool ignored = change.after && *change.after == change.before && change.before != change.value &&
                         !same_setting(change.value, change.before);
    if (!change.error && ignored)
        change.error =
            Error{ErrorCode::server, fmt::format("{} did not accept the value", change.node->name),
                  fmt::format("the value is still {}", shown_value(change.parameter, change.before)), "", "NOT_TAKEN"};
    return !change.error;
}

// Restores the previous value. On failure, returns false and records NOT_UNDONE unless there is already an error.
bool take_back(Context& context, SettingChange& change) {
    const auto replies = set_and_get(context, change, change.before).replies;
    const Result<std::string> now = replies ? setting_of(replies->back(), change.parameter) : fail(replies.error());
    change.undone = now && *now == change.before;
    if (now) change.after = *now;
    if (!change.undone && !change.error)
        change.error = Error{ErrorCode::server, fmt::format("{} still has the new value", change.node->name),
                             now ? "the node did not accept the previous value" : now.error().message,
                             Hint("config get", change.parameter), "NOT_UNDONE"};
    return change.undone;
}

Result<void> rewrite_file(Context& context, const InstanceState& state, const NodeState& node) {
    const auto replies = ask(context, node, {{"CONFIG", "REWRITE"}}).replies;
    if (replies && !replies->front().is_error()) return {};
    Error error = replies ? redis::reply_error(replies->front(), "CONFIG REWRITE") : replies.error();
    error.message = fmt::format("{} uses the value, but could not write it to its configuration file: {}", node.name,
                                error.message);
    error.reason = "NOT_REWRITTEN";
    if (error.hint.empty())
        error.hint = "to keep it after a restart, add it to " + rules::place_of_settings(state, node);
    return fail(std::move(error));
}

// What the user is warned of; empty if no value can lose data or lock clients out.
Result<std::string> warning_for(Context& context, const std::vector<SettingChange>& changes) {
    for (const SettingChange& change : changes) {
        if (!may_be_risky(change.parameter) || same_setting(change.value, change.before)) continue;
        const auto replies = ask(context, *change.node, {{"INFO"}, {"CONFIG", "GET", "save"}}).replies;
        TRY(replies);
        TRY_ASSIGN(const redis::InfoFields info, redis::read_info(replies->front(), "server"));
        const std::string risk =
            risk_of(change.parameter, change.value, info, setting_of(replies->back(), "save").value_or(""));
        if (!risk.empty()) return fmt::format("On {} {}. ", change.node->name, risk);
    }
    return std::string();
}

changes::Task task_for(Context& context, const InstanceState& state, std::span<SettingChange> changes,
                       AtStart at_start) {
    const std::string& node = changes.front().node->name;
    changes::Task task{.id = "set-" + node, .why = fmt::format("Set the values on {}.", node), .node = node};
    for (const SettingChange& one : changes)
        task.lines.push_back(fmt::format("CONFIG SET {} {}", one.parameter, shown_value(one.parameter, one.value)));
    const std::string run_id = state.view_of(node)->run_id;
    task.run = [&context, changes, at_start, run_id](changes::TaskRun& run) -> Result<void> {
        const interrupt::Patience until_answered(2);
        run.mark_changed();
        for (SettingChange& one : changes) {
            if (rules::is_persistence_parameter(one.parameter) && run.journal() != nullptr)
                observe::record_persistence_change(*run.journal(), run_id, one.parameter, one.before);
            if (!apply(context, one) && !(one.only_at_start && at_start == AtStart::passes)) return fail(*one.error);
        }
        return {};
    };
    task.undo = [&context, changes] {
        Result<void> undone;
        for (SettingChange& one : changes)
            if (one.set && !take_back(context, one)) undone = fail(*one.error);
        return undone;
    };
    return task;
}

}  // namespace

Result<std::optional<SettingsSet>> set_everywhere(Context& context, changes::Change& change, const Observation& seen,
                                                  std::vector<SettingChange>& changes, AtStart at_start, bool rewrite) {
    const InstanceState& state = seen.state();
    change.examined(state);
    SettingsSet set;
    std::vector<changes::Task> tasks;
    for (auto first = changes.begin(); first != changes.end();) {
        const auto end = std::find_if(first, changes.end(), [&](const auto& one) { return one.node != first->node; });
        tasks.push_back(task_for(context, state, {std::exchange(first, end), end}, at_start));
    }
    if (std::optional<changes::Task> wait = await_aof_task(context, changes)) tasks.push_back(std::move(*wait));
    const std::vector<const fleet::Node*> nodes = nodes_to_rewrite(state, changes, rewrite);
    const auto rewrite_files = [&](changes::TaskRun& run) {
        const interrupt::Patience until_answered(2);
        for (const fleet::Node* node : nodes) {
            if (const Result<void> written = rewrite_file(context, state, *state.node(node->name)))
                set.rewritten.insert(node->name);
            else
                run.add_error(set.not_rewritten.emplace(node->name, written.error()).first->second);
        }
        return Result<void>{};
    };
    if (!nodes.empty())
        tasks.push_back({.id = "rewrite",
                         .why = "Save the configuration files.",
                         .prompt = changes::Task::Prompt::never,
                         .run = rewrite_files});

    // A new password on all nodes locks this run out on purpose.
    const auto passwords = std::ranges::count(changes, "requirepass", &SettingChange::parameter);
    changes::Proposal proposal{.lock_is_optional = true, .reconnects = passwords < std::ssize(state.nodes)};
    proposal.may_repair_links = std::ranges::any_of(changes, may_affect_links, &SettingChange::parameter);
    TRY_ASSIGN(proposal.consent.warning, warning_for(context, changes));
    proposal.describe = [&](changes::OperationResult& result) {
        for (const SettingChange& one : changes)
            if (one.set && !one.undone)
                result.achieved.push_back(fmt::format("{}: {} is now {} (previously {})", one.node->name, one.parameter,
                                                      shown_value(one.parameter, one.value),
                                                      shown_value(one.parameter, one.before)));
    };
    TRY_ASSIGN(const changes::Ended ended, change.run(change.empty_plan(), proposal, tasks));
    if (!ended) return std::nullopt;
    const changes::Report& report = ended->report;
    if (report.outcome == changes::Outcome::refused) return fail(report.errors.front());
    for (const Error& warning : report.warnings) context.messages().warn(warning);
    if (report.outcome != changes::Outcome::rolled_back)
        for (const Error& warning : persistence_warnings(state, changes)) context.messages().warn(warning);
    const bool failed = std::ranges::any_of(changes, [](const SettingChange& one) { return one.error.has_value(); });
    set.others = failed || !set.not_rewritten.empty() ? ended->new_findings : report.errors;
    if (report.outcome == changes::Outcome::rolled_back)
        set.outcome = SettingsSet::Outcome::rolled_back;
    else if (failed || !report.errors.empty())
        set.outcome = SettingsSet::Outcome::incomplete;
    return set;
}

}  // namespace redisctl
