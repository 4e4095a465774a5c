#include "changes/runner/kept_data.h"

#include "base/reasons.h"
#include "changes/executor/conditions.h"
#include "changes/executor/supersession.h"
#include "redis/history.h"
#include "redis/keyspace.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::changes {

namespace {

void withdraw_success(OperationResult& result, Outcome outcome, Error why) {
    result.lost_bytes.reset();
    result.lost_reason += (result.lost_reason.empty() ? "" : "; ") + why.message;
    result.report.outcome = outcome;
    result.report.errors.push_back(std::move(why));
}

}  // namespace

void verify_kept_data(InstanceClient& client, const Plan& plan, OperationResult& result) {
    constexpr Millis timeout{5'000};
    const bool is_migration = !plan.new_nodes.empty();
    if (result.report.outcome != Outcome::done || plan.baseline.replid.empty() || is_migration) return;
    const Result<redis::NodeView> view = look_at_data(client, {plan.to}, timeout).at(plan.to);
    if (!view)
        return withdraw_success(result, Outcome::unknown,
                                {ErrorCode::timeout, fmt::format("it is unknown whether {} has kept its data", plan.to),
                                 view.error().message, Hint("status"), reasons::uncertain});
    if (is_new_process(plan, plan.to, *view)) return;  // observe_master_afterwards() reports a restart

    int64_t keys_before = 0;
    for (const auto& [database, count] : plan.baseline.keys) keys_before += count;
    const int64_t keys = redis::key_count(*view);
    const bool lacks_most_keys = view->data && 2 * keys + redis::most_own_keys < keys_before;
    const std::string counts = fmt::format("keys before the change: {}, now: {}", keys_before, keys);
    // A master without a backlog forgets both IDs when its first replica connects (redis src/replication.c
    // syncCommand). Then only the keys are left to compare.
    const bool has_forgotten_ids = view->role == redis::Role::master && view->replid2.empty();
    const bool has_history = redis::extent(*view, plan.baseline.replid).has_value();
    if (!has_history && (!has_forgotten_ids || lacks_most_keys))
        return withdraw_success(result, Outcome::incomplete,
                                {ErrorCode::conflict, fmt::format("the data of {} was replaced", plan.to), counts,
                                 Hint("status"), "DATA_REPLACED"});
    if (lacks_most_keys)
        result.report.warnings.push_back(
            {ErrorCode::conflict, fmt::format("most keys of {} were deleted or expired during the change", plan.to),
             counts, Hint("backup list"), "FEWER_KEYS"});
}

}  // namespace redisctl::changes
