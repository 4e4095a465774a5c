// On a hardened release, a replaced master resyncs as soon as it restarts, and its start hook keeps the previous data
// files on its volume. The pod's log shows whether it has, and whether those files are more than an older copy.
#pragma once

#include "base/time.h"
#include "model/guard_record.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl::guard {

struct HookOutcome {
    bool is_running = false;
    std::string directory = {};  // empty if no file was saved that can have writes which the master lacks
    bool was_stop_clean = false;
};

// Pure. `lines`: of the server and its hook, since the node was replaced.
HookOutcome judge_hook_log(const std::vector<std::string>& lines, bool was_cut_off, const redis::NodeView& master);

// Whether the start hook of the recorded master's new process reports a clean shutdown. False if that is unknown.
bool has_master_stopped_cleanly(Context& context, const InstanceState& state, const model::GuardRecord& record);

class HookFiles {
  public:
    // Call it after each poll. For the replaced nodes whose hook has finished, it returns their files as "POD:PATH", or
    // an empty string. It repeats a node until the caller has cleared its `replaced_at`.
    std::map<std::string, std::string> find(Context& context, const InstanceState& state,
                                            const model::GuardRecord& record);

  private:
    struct Search {
        Deadline read_at, give_up_at;
    };

    std::map<std::string, Search> searches_;  // by node
};

}  // namespace redisctl::guard
