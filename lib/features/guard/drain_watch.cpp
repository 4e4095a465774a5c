#include "guard/drain_watch.h"

#include "changes/lock/lease_lock.h"
#include "kube/changes.h"
#include "kube/reads.h"
#include "runner/change_event.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::guard {

namespace {

using DrainAction = drain::DrainResponse::Action;

constexpr Millis drain_api_timeout{2'000};
// How soon a deleted budget is restored, and a new budget or permission is noticed.
constexpr Millis drain_refresh_interval{10'000};
// How long a moved replica may take to start and sync before the drain counts as blocked.
constexpr Millis moved_replica_timeout{180'000};

ActionRule hold_rule(const std::string& budget, ActionRule::Evidence evidence) {
    return {.key = "hold",
            .subject = budget,
            .order = ActionRule::Order::preparation,
            .exclusion = ActionRule::Exclusion::not_needed,
            .evidence = evidence,
            .outdates_poll = false,
            .after_failure = timing::quick_retry / 2,
            .after_success = Millis(0)};
}

}  // namespace

DrainWatch::DrainWatch(Context& context, const InstanceState& state, const GuardOptions& options,
                       kube::ReadCache& cache, GuardLog& log)
    : context_(context),
      cache_(cache),
      log_(log),
      ns_(state.ns),
      hold_(*context.client(), state.ns, state.name, options.owner_role) {}

void DrainWatch::on_poll(const InstanceState& state, const std::string& master, bool may_move, Reconciliation& out) {
    if (!master.empty()) master_ = master;
    const NodeState* node = state.node(master_);
    if (node == nullptr) return;
    const auto report = [&](const auto& result) {
        if (!result && result.error().code != ErrorCode::interrupted)
            out.alarms.push_back({hold_.name(), result.error()});
    };
    const Result<drain::DrainSigns> signs = read_signs(state, *node);
    if (!signs) return report(signs);
    report(plan_hold(state, *node, *signs, out));
    if (may_move)
        report(plan_move(state, *node, *signs, out));
    else if (signs->contains(node->pod) || node->worker.is_not_ready)
        note_once("after an API outage, the guard waits a minute before it moves a running master",
                  {ErrorCode::timeout, "kube-proxy may not have reconnected", {}, {}, {}});
}

Result<std::string> DrainWatch::read_sign(const std::string& k8s_node, const std::string& ns, const std::string& pod,
                                          kube::Taints counted) {
    if (k8s_node.empty() || !read_nodes_at_.passed()) return {};
    kube::Client& client = *context_.client();
    const Deadline deadline = Deadline::after(drain_api_timeout);
    Result<std::string> sign =
        kube::read_now(client, deadline, kube::read_k8s_node, k8s_node).and_then([&](const kube::K8sNode& node) {
            return kube::read_drain_sign(client, node, ns, pod, counted, deadline);
        });
    log_.status.misses_cordons = !sign && sign.error().code == ErrorCode::forbidden;
    if (sign) return sign;
    if (sign.error().code == ErrorCode::not_found) return {};
    if (sign.error().code != ErrorCode::forbidden) return sign;
    note_once("cordons are not watched", sign.error());
    read_nodes_at_ = Deadline::after(drain_refresh_interval);
    return {};
}

Result<std::string> DrainWatch::sign_of_replica(const NodeState& replica) {
    const kube::ReadCache::Scope cached(cache_);
    return read_sign(replica.k8s_node, replica.ns, replica.pod, kube::Taints::repelling);
}

Result<drain::DrainSigns> DrainWatch::read_signs(const InstanceState& state, const NodeState& master) {
    const kube::ReadCache::Scope cached(cache_);
    drain::DrainSigns signs;
    TRY_ASSIGN(std::string own, read_sign(master.k8s_node, master.ns, master.pod, kube::Taints::evicting));
    if (!own.empty()) signs[master.pod] = std::move(own);
    if (signs.empty() && !holds_.shares_budget) return signs;
    for (const NodeState& node : state.nodes) {
        if (&node == &master) continue;
        TRY_ASSIGN(std::string sign, read_sign(node.k8s_node, node.ns, node.pod, kube::Taints::repelling));
        if (!sign.empty()) signs[node.pod] = std::move(sign);
    }
    return signs;
}

Result<void> DrainWatch::read_budgets(const InstanceState& state) {
    if (!own_pod_) {
        TRY_ASSIGN(own_pod_, read_own_pod(*context_.client(), context_.environment(), state.ns));
    }
    const kube::ReadCache::Scope cached(cache_);
    auto budgets = hold_.read_other_budgets();
    if (budgets)
        budgets_ = std::move(*budgets);
    else if (budgets.error().code == ErrorCode::forbidden)
        note_once("a drain fails if the master has another PodDisruptionBudget", budgets.error());
    else
        return fail(budgets.error());
    return {};
}

Result<void> DrainWatch::plan_hold(const InstanceState& state, const NodeState& master, const drain::DrainSigns& signs,
                                   Reconciliation& out) {
    // The old master stays protected until a user's switch has also moved the Services and the replicas.
    held_masters_.insert(master.pod);
    if (held_masters_.size() > 1) {
        const auto lock =
            changes::LeaseLock::peek(*context_.client(), state.ns, state.name, Deadline::after(drain_api_timeout));
        if (lock && lock->holder.empty()) held_masters_ = {master.pod};
    }
    // A guard that sees no cordon would never let go.
    if (!read_nodes_at_.passed()) held_masters_.clear();

    const bool is_due = refresh_hold_at_.passed();
    if (is_due) TRY(read_budgets(state));
    const drain::Holds holds = drain::plan_holds(state, held_masters_, budgets_, signs);
    if (!is_due && holds == holds_) return {};
    const auto evidence = holds == holds_ ? ActionRule::Evidence::own_reads : ActionRule::Evidence::confirmed_poll;
    out.actions.emplace_back(action::Prepared{hold_rule(hold_.name(), evidence),
                                              [this, &master, holds] { return apply_holds(master, holds); }});
    return {};
}

Result<void> DrainWatch::apply_holds(const NodeState& master, const drain::Holds& holds) {
    const bool can_select = holds.own.empty() || master.labels.contains(kube::pod_name_label);
    Result<void> applied = can_select ? hold_.apply(holds, own_pod_)
                                      : fail(ErrorCode::forbidden, master.pod + " does not belong to a StatefulSet");
    if (!applied && applied.error().code != ErrorCode::forbidden) return applied;
    if (!applied && holds != drain::Holds())
        note_once("a drain can evict the master before it is moved", applied.error());
    holds_ = holds;
    has_own_budget_ = applied && !holds_.own.empty();
    refresh_hold_at_ = Deadline::after(drain_refresh_interval);
    return {};
}

Result<void> DrainWatch::plan_move(const InstanceState& state, const NodeState& master, const drain::DrainSigns& signs,
                                   Reconciliation& out) {
    const drain::DrainResponse response = drain::respond_to_drain(state, master, signs);
    if (response.action == DrainAction::none) replica_due_at_ = Deadline::after(Millis(0));
    if (response.action == DrainAction::none || response.action == DrainAction::hand_over) return {};
    if (response.action != DrainAction::evacuate && !replica_due_at_.passed()) return {};
    if (response.action == DrainAction::move_replica && check_replica_at_.passed()) {
        const NodeState& replica = *state.node(response.replica);
        TRY_ASSIGN(const bool may_move, may_move_replica(state, replica, master));
        if (may_move) {
            out.actions.emplace_back(action::Prepared{
                {.key = "move replica", .subject = hold_.name(), .after_failure = 3 * timing::quick_retry},
                [this, &replica, &master] { return move_replica(replica, master); }});
            return {};
        }
        check_replica_at_ = Deadline::after(3 * timing::quick_retry);
    }
    // If the drain is blocked, the refusal of `evacuate` becomes the alarm.
    out.actions.emplace_back(action::Evacuate{master.name, response.cause});
    return {};
}

Result<bool> DrainWatch::may_move_replica(const InstanceState& state, const NodeState& replica,
                                          const NodeState& master) {
    TRY_ASSIGN(budgets_, hold_.read_other_budgets());
    if (!drain::may_disrupt(replica, master, budgets_)) return false;
    const Result<bool> has_place =
        kube::has_schedulable_node(*context_.client(), replica.ns, replica.pod, Deadline::after(drain_api_timeout));
    if (!has_place && has_place.error().code != ErrorCode::forbidden) return fail(has_place.error());
    // If nodes cannot be listed, the pod may stay Pending. That is acceptable only while another replica remains.
    return has_place.value_or(state.nodes.size() > 2);
}

// It is deleted, because the master's reservation would refuse its eviction.
Result<void> DrainWatch::move_replica(const NodeState& replica, const NodeState& master) {
    kube::Client& client = *context_.client();
    // The poll is older than the cordon. A master that was deleted since then needs its replicas for the hand-over.
    TRY_ASSIGN(const kube::Pod pod,
               kube::read_now(client, Deadline::after(drain_api_timeout), kube::read_pod, master.ns, master.pod));
    if (pod.meta.terminating) return {};
    TRY(kube::delete_pod(client, replica.ns, replica.pod, replica.uid, Deadline::after(drain_api_timeout),
                         kube::Grace::own));
    replica_due_at_ = Deadline::after(moved_replica_timeout);
    log_.status.changes++;
    const std::string sentence = fmt::format(
        "all pods are on drained nodes; deleted the replica {}, so that it can take over on another node", replica.pod);
    log_.notify({"move-replica", replica.name, changes::StepStatus::done, {}, {}}, sentence);
    const changes::ChangeEvent event(context_, replica, "RedisctlReplicaMoved", sentence);
    return {};
}

void DrainWatch::note_once(const std::string& what, const Error& why) {
    if (!noted_.insert(what).second) return;
    context_.messages().note(fmt::format("{}: {}", what, why.message), why.hint);
}

bool DrainWatch::is_guard_evicted() {
    return own_pod_ &&
           !read_sign(own_pod_->k8s_node, own_pod_->ns, own_pod_->name, kube::Taints::evicting).value_or("").empty();
}

Action DrainWatch::release_holds() {
    const auto release = [this] {
        if (!hold_.apply({}, own_pod_) && has_own_budget_)
            context_.messages().note(
                fmt::format("{} still blocks the eviction of {}; start the guard again, or run: {}", hold_.name(),
                            master_, Hint::kubectl("delete pdb", "-n", ns_, hold_.name())));
        return Result<void>();
    };
    // A guard that is being uninstalled may have lost the permission to renew its Lease.
    return action::Prepared{hold_rule(hold_.name(), ActionRule::Evidence::without_renewal), release};
}

}  // namespace redisctl::guard
