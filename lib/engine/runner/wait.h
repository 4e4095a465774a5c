// The one way in which a change polls for a state. A signal ends the wait at once, and locks renew themselves
// meanwhile.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/executor/sync/sync_watch.h"
#include "model/instance_state.h"
#include "net/loop.h"
#include "session/context.h"

#include <functional>
#include <string>

namespace redisctl::changes {

struct WaitOptions {
    std::string what;  // the message if it takes too long
    Millis timeout;
    std::string reason = "NOT_SETTLED", hint = {};
    const SyncWatch* sync = nullptr;  // if set, it decides in place of `timeout`
};

// Records how far the node is, from an observation of the roles.
void record_sync(const InstanceState& state, const std::string& node, SyncWatch& watch);

// Returns what is still missing, or an empty text when the wait is over.
using Poll = std::function<Result<std::string>()>;

// Errors: those of `missing`; timeout, with its last text as the cause; interrupted.
Result<void> wait_until(net::Loop& loop, const WaitOptions& wait, const Poll& missing,
                        const std::function<void(const std::string&)>& show_progress);

// For code that has no TaskRun.
Result<void> wait_until(Context& context, const WaitOptions& wait, const Poll& missing);

}  // namespace redisctl::changes
