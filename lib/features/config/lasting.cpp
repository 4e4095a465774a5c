#include "config/lasting.h"

#include "base/text.h"
#include "observe/config_owner.h"
#include "redis/info_fields.h"
#include "rules/condition/lasting_persistence.h"
#include "runner/task_run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <ranges>

namespace redisctl {

namespace {

// Servers report no progress that works in every version, and 100 GB take about half an hour.
constexpr Millis first_aof_timeout = std::chrono::hours(1);

bool turns_persistence_on(const SettingChange& change) {
    return rules::enables_persistence(change.parameter, change.value);
}

bool turns_aof_on(const SettingChange& change) {
    return change.parameter == "appendonly" && turns_persistence_on(change);
}

bool is_kept_by_file(const InstanceState& state, const SettingChange& change) {
    return rules::has_lasting_config(state, *state.node(change.node->name));
}

// Whether the node's AOF is complete, or it writes none. Errors: the AOF has failed, or cannot be read.
Result<bool> is_aof_settled(Context& context, const SettingChange& change) {
    const std::string& name = change.node->name;
    const std::vector<fleet::Call> calls{{change.node, {{"INFO", "persistence"}, {"CONFIG", "GET", "appendonly"}}}};
    const auto replies = context.ask(calls).front().replies;
    // The fork of a large server blocks it for seconds.
    if (!replies && replies.error().code == ErrorCode::timeout) return false;
    TRY(replies);
    TRY_ASSIGN(const redis::InfoFields info, redis::read_info(replies->front(), "persistence"));
    TRY_ASSIGN(const std::string appendonly, setting_of(replies->back(), "appendonly"));
    if (appendonly != "yes" && !turns_aof_on(change)) return true;
    if (appendonly != "yes")
        return fail(Error{ErrorCode::server, fmt::format("{} has appendonly no again", name),
                          "it has restarted, or something else has changed the setting", Hint("persistence"),
                          "NOT_TAKEN"});

    const auto is_set = [&](const char* field) { return redis::flag_of(info, field) == true; };
    // A replica suspends its AOF during a full resync, and a snapshot postpones the rewrite.
    if (!is_set("aof_enabled") || is_set("aof_rewrite_in_progress")) return false;
    if (is_set("aof_rewrite_scheduled") && is_set("rdb_bgsave_in_progress")) return false;
    if (redis::text_of(info, "aof_last_bgrewrite_status") == "ok") return !is_set("aof_rewrite_scheduled");
    return fail(Error{ErrorCode::server, fmt::format("{} could not write its AOF", name),
                      "the AOF rewrite failed; the server's log has the reason",
                      "free up disk space or memory, or make the data directory writable", "AOF_REWRITE_FAILED"});
}

}  // namespace

std::vector<const fleet::Node*> nodes_to_rewrite(const InstanceState& state, const std::vector<SettingChange>& changes,
                                                 bool rewrite_all) {
    std::vector<const fleet::Node*> nodes;
    for (const SettingChange& change : changes) {
        const bool is_wanted = rewrite_all || (turns_persistence_on(change) && is_kept_by_file(state, change));
        if (is_wanted && !std::ranges::contains(nodes, change.node)) nodes.push_back(change.node);
    }
    return nodes;
}

std::vector<Error> persistence_warnings(const InstanceState& state, const std::vector<SettingChange>& changes) {
    std::map<std::string, std::vector<std::string>> directives_by_node, nodes_by_hint;
    for (const SettingChange& change : changes)
        if (turns_persistence_on(change) && !is_kept_by_file(state, change))
            directives_by_node[change.node->name].push_back(change.parameter + " " + lower(change.value));
    for (const auto& [name, directives] : directives_by_node)
        nodes_by_hint[rules::keep_directives_hint(state, *state.node(name), directives)].push_back(name);
    std::vector<Error> warnings;
    warnings.reserve(nodes_by_hint.size());
    for (const auto& [hint, names] : nodes_by_hint)
        warnings.push_back({ErrorCode::conflict,
                            fmt::format("no configuration file keeps the setting on {}", fmt::join(names, ", ")), "",
                            hint, "PERSISTENCE_NOT_PERMANENT"});
    return warnings;
}

Result<std::vector<std::string>> notes_on_lasting(Context& context, const Observation& seen,
                                                  const std::vector<SettingChange>& changes, bool rewrite_all) {
    const InstanceState& state = seen.state();
    const std::vector<const fleet::Node*> rewritten = nodes_to_rewrite(state, changes, rewrite_all);
    SettingValues others;
    for (const SettingChange& change : changes) {
        const bool is_saved_by_default = !rewrite_all && std::ranges::contains(rewritten, change.node);
        const bool has_own_note = turns_persistence_on(change) || is_saved_by_default;
        // The operator's patch must have the save points too, but cannot make an AOF last.
        const bool belongs_in_patch = state.traits().has_operator() && !turns_aof_on(change);
        if (!has_own_note || belongs_in_patch) others.emplace(change.parameter, change.value);
    }
    TRY_ASSIGN(std::vector<std::string> notes, lasting_of(context, seen, others, rewrite_all));
    if (!rewritten.empty()) {
        const auto names = rewritten | std::views::transform(&fleet::Node::name) | std::ranges::to<std::vector>();
        const char* when = std::ranges::any_of(changes, turns_aof_on) ? "once the first AOF is complete" : "then";
        notes.insert(notes.begin(), fmt::format("{}, CONFIG REWRITE saves all current settings to the file on {}", when,
                                                fmt::join(names, ", ")));
    }
    for (const Error& warning : persistence_warnings(state, changes))
        notes.push_back(fmt::format("{}; {}", warning.message, warning.hint));
    return notes;
}

std::optional<changes::Task> await_aof_task(Context& context, const std::vector<SettingChange>& changes) {
    if (std::ranges::none_of(changes, turns_persistence_on)) return std::nullopt;
    const auto await_all = [&context, &changes](changes::TaskRun& run) -> Result<void> {
        for (const SettingChange& change : changes | std::views::filter(turns_persistence_on)) {
            Result<bool> is_settled = false;
            const auto pending = [&] {
                is_settled = is_aof_settled(context, change);
                return is_settled.value_or(true) ? "" : fmt::format("{} is writing its AOF", change.node->name);
            };
            TRY(run.wait_until("the AOF is not complete", first_aof_timeout, pending));
            TRY(is_settled);
        }
        return {};
    };
    return changes::Task{.id = "await-aof",
                         .why = "Wait until the AOF is complete.",
                         .kind = changes::Task::Kind::reads,
                         .run = await_all};
}

}  // namespace redisctl
