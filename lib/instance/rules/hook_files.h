// On a hardened release, a replaced master resyncs as soon as it restarts, and its start hook keeps the previous data
// files on its volume. The pod's log shows whether it has, and whether those files are more than an older copy. Pure.
#pragma once

#include "model/hardening.h"
#include "model/instance_state.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::rules {

struct HookOutcome {
    bool is_running = false;
    std::string directory = {};  // empty if no file was saved that can have writes which the master lacks
    bool is_deleted = false;     // the hook has deleted those files, because the server needed the space
    std::string stop = {};       // how the previous process ended, such as "clean"; empty if the log does not say
    // The server has loaded an RDB from before the master's previous history, or from an unrelated one.
    bool may_predate_previous_master = false;
    bool has_copied_peer = false;  // the Service led to this pod, but a replica had newer data
    bool is_replica = false;       // by the hook's last message
    // What the server had loaded. The hook logs the first two from version 4 on.
    std::optional<int64_t> keys_without_expiry = {}, aof_size = {};
    std::optional<int64_t> bytes_ahead = {};  // of an RDB, compared with the master's copy of its history
};

// `lines`: of the server and its hook, since the node was replaced.
HookOutcome judge_hook_log(const std::vector<std::string>& lines, bool was_cut_off, const redis::NodeView& master);

// Whether the hook has deleted the files that it saved at this time, in seconds since the epoch.
bool have_hook_files_expired(const InstanceState& state, int64_t saved_at);

// Where the hook keeps the files of a failed master.
std::string saved_files_directory(const model::PodHook& hook);

// What `restore` takes, as POD:PATH: the RDB file, the AOF, or from Redis 7.0 on the directory with the AOF's parts.
std::string restorable_path(const NodeState& node, const model::PodHook& hook, const std::string& directory);

// A guard remembers which masters were replaced. An emergency failover without one notes that on the master Services,
// as "version 1" and a line "POD after TIME" for each. The pod's first start after that time saves the files.
inline constexpr const char* replaced_masters_annotation = "redisctl.io/replaced-masters";

// The annotation after a failover from `old` to `target`; nullopt if no start hook will replace unsaved data.
std::optional<std::string> with_replaced_master(const InstanceState& state, const NodeState& old,
                                                const NodeState& target);

// A node whose start hook may have saved writes that the master lacks.
struct HookSuspect {
    const NodeState* node = nullptr;
    bool is_annotated = false;  // otherwise it is the master, whose hook may have copied a replica's data
};

std::vector<HookSuspect> hook_suspects(const InstanceState& state);

struct SuspectFiles {
    std::string place = {};  // as POD:PATH; empty if there are none
    bool is_deleted = false;
};

// `log`: the beginning of the container's log; empty if it cannot be read.
SuspectFiles files_of_suspect(const InstanceState& state, const HookSuspect& suspect,
                              const std::vector<std::string>& log);

}  // namespace redisctl::rules
