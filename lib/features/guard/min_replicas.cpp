#include "guard/min_replicas.h"

#include "changes/executor/live_instance_client.h"
#include "changes/plan/steps.h"
#include "observe/guard_presence.h"
#include "observe/guard_record_format.h"

#include <fmt/core.h>

namespace redisctl::guard {

namespace {

constexpr Millis min_replicas_timeout{3'000};

}  // namespace

Result<void> set_min_replicas(Context& context, const InstanceState& state, const std::string& node, int64_t value) {
    changes::Ask ask{node, {changes::config_set("min-replicas-to-write", std::to_string(value))}};
    // A failover may have saved its lower value.
    if (value > 0 && state.config_stays() && !state.view_of(node)->config_file.empty())
        ask.requests.push_back({"CONFIG", "REWRITE"});
    changes::LiveInstanceClient client(context.loop(), context.fleet(), state, context.client());
    TRY_ASSIGN(const auto replies, client.ask_one(ask, min_replicas_timeout));
    if (!replies.front().is_error()) return {};
    return fail(ErrorCode::server, fmt::format("min-replicas-to-write could not be set to {} on {}", value, node),
                replies.front().text, Hint("config set", "min-replicas-to-write", value, "--node", node));
}

Result<void> suspend_fence(Context& context, const InstanceState& state, const std::string& node,
                           model::GuardRecord& record, changes::LeaseLock& lease) {
    model::RecordedNode& entry = record.nodes[node];
    entry.fence = {};
    entry.is_lowered = true;
    const std::string text = observe::guard_record_text(record);
    lease.note(text);
    TRY_ASSIGN(const changes::LockHolder stored,
               changes::LeaseLock::peek(*context.client(), state.ns, observe::guard_lock_name(state.name),
                                        Deadline::after(min_replicas_timeout), observe::guard_lease_terms));
    if (stored.note != text)
        return fail(ErrorCode::conflict, fmt::format("the self-fence of {} was not suspended", node),
                    "the guard could not record that on its Lease", Hint("status"));
    return set_min_replicas(context, state, node, 0);
}

}  // namespace redisctl::guard
