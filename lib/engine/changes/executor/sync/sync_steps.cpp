#include "changes/executor/sync/sync_steps.h"

#include "base/hint.h"
#include "changes/executor/conditions.h"
#include "changes/plan/service_step.h"
#include "changes/plan/steps.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <variant>

namespace redisctl::changes {

namespace {

// A loading server answers only between two chunks of its file.
constexpr Millis sync_sample_timeout{2'000};

}  // namespace

std::vector<std::string> awaited_replicas(const Plan& plan, const Step& step) {
    if (!std::holds_alternative<Wait>(step.action)) return {};
    std::vector<std::string> replicas;
    for (const Condition& condition : step.after) {
        const auto* follows = std::get_if<Follows>(&condition);
        if (follows == nullptr || !follows->linked || follows->master != plan.to) return {};
        replicas.push_back(follows->node);
    }
    return replicas;
}

std::vector<std::string> recipients_of(const Step& step) {
    const auto* send = std::get_if<Send>(&step.action);
    if (send == nullptr) return {step.node};
    std::vector<std::string> nodes;
    nodes.reserve(send->to.size());
    for (const Send::To& to : send->to) nodes.push_back(to.node);
    return nodes;
}

bool needs_linked_replicas(const Plan& plan, const Step& step) {
    // With min-replicas-to-write, a write needs the replicas.
    if (std::holds_alternative<WriteProbe>(step.action) || std::holds_alternative<ServiceProbe>(step.action))
        return true;
    return !awaited_replicas(plan, step).empty() || service_move_of(step);
}

bool points_replicas_at_master(const Step& step) {
    return step.id == "repoint" || step.id == "repoint-" + step.node;
}

bool can_be_postponed(const Plan& plan, const Step& step) {
    if (!plan.is_switch() || plan.kind() == PlanKind::migration_switch) return false;
    if (std::holds_alternative<CloseClients>(step.action)) return false;
    if (needs_linked_replicas(plan, step)) return true;
    if (step.id == "persist" || step.id == "persist-service") return true;
    if (points_replicas_at_master(step)) return true;
    // The steps that save a replica's data precede `repoint`, which any further replica would have to wait for.
    return plan.others == std::vector{step.node};
}

bool precedes_redirection(const Plan& plan, const Step& step) {
    if (plan.is_switch()) return true;
    const auto redirects = [](const Step& later) {
        return is_route_patch(later.action) || std::holds_alternative<NotifySentinels>(later.action) ||
               later.id == "move-clients";
    };
    return std::any_of(std::ranges::find(plan.steps, step.id, &Step::id), plan.steps.end(), redirects);
}

void sample_syncs(InstanceClient& client, std::vector<std::string> nodes, const std::string& master, SyncWatch& watch) {
    const size_t count = nodes.size();
    if (!master.empty()) nodes.push_back(master);
    const std::vector<Answer> answers = client.ask_all(nodes, {{"INFO"}}, Deadline::after(sync_sample_timeout));
    redis::InfoFields of_master;
    if (!master.empty() && answers.back()) of_master = redis::parse_info(answers.back()->front().text);
    for (size_t i = 0; i < count; i++) {
        if (answers[i])
            watch.record(nodes[i], read_sync_progress(redis::parse_info(answers[i]->front().text), of_master));
        else if (answers[i].error().code != ErrorCode::timeout)
            watch.record(nodes[i], {});
    }
}

bool awaits_second_master(InstanceClient& client, const Plan& plan, const std::vector<std::string>& replicas) {
    if (!plan.sentinels.empty()) return false;
    const auto is_master = [](const auto& entry) { return entry.second && entry.second->role == redis::Role::master; };
    return std::ranges::any_of(look_at(client, replicas, Deadline::after(sync_sample_timeout)), is_master);
}

std::optional<Error> find_running_syncs(InstanceClient& client, const Plan& plan,
                                        const std::vector<std::string>& replicas, const SyncWatch& watch) {
    if (!watch.is_syncing()) return std::nullopt;
    std::vector<Condition> conditions{RoleIs{plan.to, "master"}};
    for (const std::string& node : replicas) {
        const SyncPhase phase = watch.phase_of(node);
        const bool must_be_linked = phase == SyncPhase::idle || phase == SyncPhase::catch_up;
        conditions.emplace_back(Follows{node, plan.to, must_be_linked});
        // The master may be saving for another replica.
        if (phase == SyncPhase::awaiting_rdb) conditions.emplace_back(ListedBy{node, plan.to});
    }
    if (all_hold(client, plan, conditions, Deadline::after(sync_sample_timeout)).truth != Truth::yes)
        return std::nullopt;
    return Error{ErrorCode::timeout, fmt::format("the sync from {} has not finished, and continues by itself", plan.to),
                 watch.describe(), Hint("wait", "--for", "healthy", "--timeout", "1h"), still_syncing_reason};
}

}  // namespace redisctl::changes
