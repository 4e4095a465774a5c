#include "rules/hook_files.h"

#include "base/text.h"
#include "model/replication.h"
#include "model/services.h"
#include "model/surviving_data.h"
#include "redis/history.h"
#include "redis/statistics.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <string_view>

namespace redisctl::rules {

namespace {

// After that, harden/start_hook.sh deletes the files.
constexpr int64_t hook_files_lifetime_seconds = 259'200;
constexpr std::string_view replaced_master_separator = " after ";

// Empty if the line lacks `before`.
std::string_view text_between(std::string_view line, std::string_view before, std::string_view after) {
    const size_t at = line.find(before);
    if (at == std::string_view::npos) return {};
    line.remove_prefix(at + before.size());
    return line.substr(0, line.find(after));
}

// `request` is the "REPLID:OFFSET" of the first PSYNC after a start from an RDB. nullopt: no history is in common.
std::optional<int64_t> bytes_ahead_of(const redis::NodeView& master, std::string_view request) {
    const auto parts = split(request, ':');
    if (parts.size() != 2) return std::nullopt;
    const std::optional<int64_t> shared = redis::extent(master, std::string(parts[0])), wanted = parse_int(parts[1]);
    if (!shared || !wanted || *wanted < 1) return std::nullopt;
    return *wanted - 1 - *shared;
}

// In seconds since the epoch, by pod.
std::map<std::string, int64_t> replaced_masters(const InstanceState& state) {
    std::map<std::string, int64_t> times;
    for (const kube::Service& service : state.services) {
        const auto annotation = service.meta.annotations.find(replaced_masters_annotation);
        if (annotation == service.meta.annotations.end()) continue;
        for (const std::string_view line : split(annotation->second, '\n')) {
            const std::string pod(line.substr(0, line.find(replaced_master_separator)));
            if (const auto time = parse_rfc3339(text_between(line, replaced_master_separator, "\n")))
                times[pod] = *time;
        }
    }
    return times;
}

// By the server's clock, in seconds since the epoch.
std::optional<int64_t> server_seconds(const redis::NodeView& view) {
    const std::optional<int64_t> micros = redis::info_count(view, "server_time_usec");
    return micros ? std::optional(*micros / 1'000'000) : std::nullopt;
}

std::optional<int64_t> process_start(const redis::NodeView& view) {
    const std::optional<int64_t> now = server_seconds(view);
    return now && view.uptime_seconds ? std::optional(*now - *view.uptime_seconds) : std::nullopt;
}

}  // namespace

// The hook's lines are those of harden/start_hook.sh in every version, and the server's of redis src/replication.c.
HookOutcome judge_hook_log(const std::vector<std::string>& lines, bool was_cut_off, const redis::NodeView& master) {
    HookOutcome outcome;
    std::string_view request;
    for (const std::string& line : lines) {
        if (request.empty()) request = text_between(line, "Trying a partial resynchronization (request ", ")");
        // A later request has the master's own history.
        if (request.empty() && line.find("Full resync from ") != std::string::npos) request = "?";
        const std::string_view message = text_between(line, "redisctl start hook: ", "\n");
        if (message.empty()) continue;
        if (outcome.stop.empty()) outcome.stop = text_between(message, "previous stop: ", "\n");
        if (outcome.directory.empty()) outcome.directory = text_between(message, "replaced stay in ", " for three");
        if (message.starts_with("the volume is too full to keep")) {
            const std::string_view deleted = text_between(message, "to keep the files in ", "\n");
            // Up to version 4, the hook did not save them in the first place.
            if (outcome.directory.empty() && deleted.empty()) outcome.directory = "redisctl/previous";
            outcome.is_deleted |= deleted.empty() || deleted == outcome.directory;
            continue;
        }
        if (message.starts_with("loaded ") && !outcome.keys_without_expiry) {
            outcome.keys_without_expiry = parse_int(text_between(message, "loaded ", " "));
            outcome.aof_size = parse_int(text_between(message, "an AOF of ", " "));
        }
        outcome.has_copied_peer |= message.starts_with("promoted this pod: it has copied");
        outcome.is_running = !message.starts_with("this pod is") && !message.starts_with("promoted") &&
                             !message.starts_with("the server ");
        outcome.is_replica = message.starts_with("this pod is a replica");
    }
    // From Redis 7.0 on, a master that shuts down waits until the replicas have its last writes.
    const bool has_waited = outcome.stop == "clean" && model::at_least(master.version, "7.0") == true;
    const bool has_unknown_tail = was_cut_off || (!has_waited && outcome.stop != "as-replica");
    if (outcome.keys_without_expiry == 0 && outcome.stop == "unknown") outcome.directory.clear();  // a new volume
    outcome.bytes_ahead = bytes_ahead_of(master, request);
    if (outcome.bytes_ahead ? redis::writes_in(*outcome.bytes_ahead) == redis::Writes::none : !has_unknown_tail)
        outcome.directory.clear();
    // The hook has compared the offset of its RDB, which its two promotions have pushed out of the master's INFO.
    const bool has_loaded_rdb = request.find(':') != std::string_view::npos;
    if (outcome.has_copied_peer && has_loaded_rdb) outcome.directory.clear();
    const std::optional<int64_t> wanted = has_loaded_rdb ? parse_int(split(request, ':').back()) : std::nullopt;
    outcome.may_predate_previous_master = wanted && wanted <= master.second_offset && !outcome.bytes_ahead;
    return outcome;
}

// The servers' clocks keep the rules pure.
bool have_hook_files_expired(const InstanceState& state, int64_t saved_at) {
    return std::ranges::any_of(state.nodes, [&](const NodeState& node) {
        return node.view && server_seconds(*node.view) >= saved_at + hook_files_lifetime_seconds;
    });
}

std::string saved_files_directory(const model::PodHook& hook) {
    return hook.setting("dir") + "/redisctl/saved";
}

std::string restorable_path(const NodeState& node, const model::PodHook& hook, const std::string& directory) {
    const bool has_aof = redis::info_count(*node.view, "aof_enabled") == 1;
    const std::string files = hook.setting("files");
    const auto names = split(files, ' ');
    const bool has_parts = has_aof && model::at_least(node.view->version, "7.0") == true;
    if (has_parts || names.size() < 2) return fmt::format("{}:{}", node.pod, directory);
    return fmt::format("{}:{}/{}", node.pod, directory, names[has_aof ? 1 : 0]);
}

std::optional<std::string> with_replaced_master(const InstanceState& state, const NodeState& old,
                                                const NodeState& target) {
    const bool is_saved_by_failover = old.view && old.view->loading != true;
    if (!model::is_hardened(state) || is_saved_by_failover || !target.view) return std::nullopt;
    const std::optional<int64_t> time = old.view ? process_start(*old.view) : server_seconds(*target.view);
    if (!time) return std::nullopt;

    // For rounded uptimes, and for clocks that differ.
    constexpr int64_t tolerance_seconds = 5;
    std::map<std::string, int64_t> times = replaced_masters(state);
    times[old.pod] = *time - tolerance_seconds;
    std::vector<std::string> lines{"version 1"};
    for (const auto& [pod, seconds] : times)
        lines.push_back(fmt::format("{}{}{}", pod, replaced_master_separator, rfc3339(seconds)));
    return fmt::to_string(fmt::join(lines, "\n"));
}

std::vector<HookSuspect> hook_suspects(const InstanceState& state) {
    if (!model::is_hardened(state) || state.only_master() == nullptr) return {};
    const std::map<std::string, int64_t> replaced = replaced_masters(state);
    std::vector<HookSuspect> suspects;
    for (const NodeState& node : state.nodes) {
        if (!node.is_master() && !node.is_connected_replica()) continue;
        const redis::NodeView& view = *node.view;
        if (view.uptime_seconds >= hook_files_lifetime_seconds || model::has_never_replicated(view)) continue;
        const auto time = replaced.find(node.pod);
        const bool has_restarted = time != replaced.end() && process_start(view) >= time->second;
        const bool is_recent = has_restarted && process_start(view) < time->second + hook_files_lifetime_seconds;
        const bool may_have_copied_peer = node.is_master() && redis::info_count(view, "aof_enabled") == 1;
        if (is_recent || may_have_copied_peer) suspects.push_back({&node, is_recent});
    }
    return suspects;
}

SuspectFiles files_of_suspect(const InstanceState& state, const HookSuspect& suspect,
                              const std::vector<std::string>& log) {
    const std::optional<model::PodHook> hook = model::first_start_hook(state);
    if (!hook) return {};
    // A person can promote a replica that had left before the master's last writes.
    HookOutcome outcome = judge_hook_log(log, suspect.is_annotated, *state.only_master()->view);
    const bool is_log_of_that_start = !outcome.stop.empty() && outcome.stop != "as-replica";
    if (suspect.is_annotated && !is_log_of_that_start) outcome.directory = saved_files_directory(*hook);
    if (outcome.directory.empty() || (!suspect.is_annotated && !outcome.has_copied_peer)) return {};
    return {restorable_path(*suspect.node, *hook, outcome.directory), outcome.is_deleted};
}

}  // namespace redisctl::rules
