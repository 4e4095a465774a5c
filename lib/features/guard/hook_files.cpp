#include "guard/hook_files.h"

#include "attachment/master_tracking.h"
#include "base/text.h"
#include "kube/pod_log.h"
#include "model/hardening.h"
#include "model/replication.h"
#include "redis/history.h"
#include "redis/statistics.h"
#include "session/node_container.h"

#include <fmt/core.h>

#include <chrono>
#include <optional>
#include <string_view>
#include <utility>

namespace redisctl::guard {

namespace {

constexpr Millis hook_log_interval{3'000}, hook_log_timeout{1'000}, longest_hook_search{60'000};

// Empty if the line lacks `before`.
std::string_view text_between(std::string_view line, std::string_view before, std::string_view after) {
    const size_t at = line.find(before);
    if (at == std::string_view::npos) return {};
    line.remove_prefix(at + before.size());
    return line.substr(0, line.find(after));
}

// `request` is the "REPLID:OFFSET" of the first PSYNC after a start from an RDB. nullopt: no history is in common.
std::optional<bool> was_ahead_of(const redis::NodeView& master, std::string_view request) {
    const auto parts = split(request, ':');
    if (parts.size() != 2) return std::nullopt;
    const std::optional<int64_t> shared = redis::extent(master, std::string(parts[0])), wanted = parse_int(parts[1]);
    if (!shared || !wanted || *wanted < 1) return std::nullopt;
    return *wanted - 1 > *shared;
}

Result<std::vector<std::string>> read_log_since(Context& context, const InstanceState& state, const NodeState& node,
                                                model::WallTime since) {
    kube::LogQuestion question{node.ns, node.pod, container_of(*pod_of(state, node), node)};
    const auto age = std::chrono::ceil<std::chrono::seconds>(model::wall_clock_now() - since);
    question.since_seconds = std::max<int64_t>(age.count(), 1);
    question.tail = 10'000;
    return kube::read_log_lines(*context.client(), std::move(question), Deadline::after(hook_log_timeout));
}

// What `restore` takes: the RDB file, the AOF, or from Redis 7.0 on the directory with the AOF's parts.
std::string restorable_path(const NodeState& node, const model::PodHook& hook, const std::string& directory) {
    const bool has_aof = redis::info_count(*node.view, "aof_enabled") == 1;
    const std::string files = hook.setting("files");
    const auto names = split(files, ' ');
    const bool has_parts = has_aof && model::at_least(node.view->version, "7.0") == true;
    if (has_parts || names.size() < 2) return fmt::format("{}:{}", node.pod, directory);
    return fmt::format("{}:{}/{}", node.pod, directory, names[has_aof ? 1 : 0]);
}

}  // namespace

// The hook's lines are those of harden/start_hook.sh in every version, and the server's of redis src/replication.c.
HookOutcome judge_hook_log(const std::vector<std::string>& lines, bool was_cut_off, const redis::NodeView& master) {
    HookOutcome outcome;
    std::string_view stop, request;
    for (const std::string& line : lines) {
        if (request.empty()) request = text_between(line, "Trying a partial resynchronization (request ", ")");
        // A later request has the master's own history.
        if (request.empty() && line.find("Full resync from ") != std::string::npos) request = "?";
        const std::string_view message = text_between(line, "redisctl start hook: ", "\n");
        if (message.empty()) continue;
        if (stop.empty()) stop = text_between(message, "previous stop: ", "\n");
        if (outcome.directory.empty()) outcome.directory = text_between(message, "replaced stay in ", " for three");
        outcome.is_running = !message.starts_with("this pod is") && !message.starts_with("promoted") &&
                             !message.starts_with("the server ");
    }
    outcome.was_stop_clean = stop == "clean";
    // From Redis 7.0 on, a master that shuts down waits until the replicas have its last writes.
    const bool has_waited = outcome.was_stop_clean && model::at_least(master.version, "7.0") == true;
    const bool has_unknown_tail = was_cut_off || (!has_waited && stop != "as-replica");
    if (!was_ahead_of(master, request).value_or(has_unknown_tail)) outcome.directory.clear();
    return outcome;
}

bool has_master_stopped_cleanly(Context& context, const InstanceState& state, const model::GuardRecord& record) {
    const NodeState* node = state.node(record.master);
    if (node == nullptr || !node->is_replica() || !record.outage_since || !model::is_hardened(state)) return false;
    const auto lines = read_log_since(context, state, *node, *record.outage_since);
    return lines && judge_hook_log(*lines, false, *node->view).was_stop_clean;
}

std::map<std::string, std::string> HookFiles::find(Context& context, const InstanceState& state,
                                                   const model::GuardRecord& record) {
    std::map<std::string, std::string> found;
    const NodeState* master = live_master(state, record);
    for (const auto& [name, entry] : record.nodes) {
        const NodeState* node = state.node(name);
        const bool is_back = master != nullptr && node != nullptr && (node == master || node->is_connected_replica());
        if (!entry.replaced_at || !is_back) {
            searches_.erase(name);
            continue;
        }
        const std::optional<model::PodHook> hook = model::start_hook_of(*pod_of(state, *node));
        if (!hook) {
            found[name] = "";
            continue;
        }
        const Search first{Deadline::after(hook_log_interval), Deadline::after(longest_hook_search)};
        Search& search = searches_.try_emplace(name, first).first->second;
        if (!search.read_at.passed()) continue;
        search.read_at = first.read_at;

        // Without the log, the files may be there.
        HookOutcome outcome{true, hook->setting("dir") + "/redisctl/saved"};
        if (const auto lines = read_log_since(context, state, *node, *entry.replaced_at))
            outcome = judge_hook_log(*lines, entry.was_cut_off, *master->view);
        if (outcome.is_running && !search.give_up_at.passed()) continue;
        found[name] = outcome.directory.empty() ? "" : restorable_path(*node, *hook, outcome.directory);
    }
    return found;
}

}  // namespace redisctl::guard
