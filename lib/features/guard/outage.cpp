#include "guard/outage.h"

#include "attachment/known_gaps.h"
#include "guard/outage_alarms.h"
#include "guard/outage_facts.h"
#include "guard/outage_table.h"
#include "model/hardening.h"
#include "model/self_fence.h"
#include "model/surviving_data.h"
#include "promotion/candidates.h"
#include "redis/history.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace redisctl::guard {

namespace {

// A failover does not choose between histories, but the record has the master's. Empty if there is no such conflict.
std::string best_replica_of_recorded_history(const Situation& situation) {
    const GuardRecord& record = situation.record;
    const NodeState* best = nullptr;
    bool has_conflict = false;
    for (const NodeState& node : situation.state.nodes) {
        if (!node.is_replica() || node.name == record.master || !model::has_replication_history(*node.view)) continue;
        const bool has_gap = has_known_gap(record, node);
        if (!is_on_masters_history(record, *node.view)) {
            // A replica that has had a link may have this ID from a full resync with the new master. Without one, the
            // ID is from its own time as a master, such as when a repair saved its data.
            const bool has_had_link = node.view->link_up == true || node.view->link_down_seconds;
            if (has_had_link && !has_gap) return {};
            has_conflict = true;
            continue;
        }
        if (has_gap || node.terminating || node.view->priority == 0) continue;
        if (best == nullptr || node.view->applied_offset > best->view->applied_offset) best = &node;
    }
    return has_conflict && best != nullptr ? best->name : "";
}

// A failover would leave this choice to the user, with a recommendation from key counts. The record may know better.
std::string choice_among_restarted_replicas(const Situation& situation) {
    std::string recommended = failover::best_restarted_replica(situation.state);
    if (recommended.empty()) return {};
    const model::DataRanking ranking = rank_with_record(situation.state, situation.record, situation.now);
    if (ranking.confidence < model::Confidence::presumed || ranking.is_best(recommended)) return recommended;
    return ranking.best.front();
}

// Turns the table's response into this poll's actions.
class OutageResponder {
  public:
    OutageResponder(const Situation& situation, OutageClass outage)
        : situation_(situation),
          state_(situation.state),
          record_(situation.record),
          facts_(situation),
          outage_(outage) {}

    Reconciliation respond() {
        std::visit([&](const auto& response) { follow(response); }, response_to(outage_));
        return std::move(out_);
    }

  private:
    const std::string& subject() const { return record_.master.empty() ? state_.name : record_.master; }
    void raise(Error error) { out_.alarms.push_back({subject(), std::move(error)}); }

    void follow(const Wait& wait) {
        out_.reason = fmt::format("waiting {}, because {}", wait.limit, wait.reason);
        switch (wait.alarm) {
            case Wait::Alarm::no_master:
                // The hook of a loading master promotes it only after the load, and not beside a detached replica.
                if (is_loading() && facts_.could_mislead_start_hook()) detach_replicas();
                return;
            case Wait::Alarm::not_gone:
                if (facts_.is_due()) raise(not_gone_error(situation_, facts_.why_not_self_fencing()));
                return protect_replicas();
            case Wait::Alarm::replicas_stale:
                if (facts_.is_due()) raise(stale_replicas_error(situation_, facts_.stale_nodes()));
                return protect_replicas();
            case Wait::Alarm::older_data:
                raise(older_data_error(situation_, facts_.awaited_nodes(), facts_.nodes_with_best_data()));
                // That includes the restarted master, whose hook would promote it at its timeout.
                detach_replicas();
                return;
        }
    }

    void follow(Remedy remedy) {
        switch (remedy) {
            case Remedy::fail_over:
                if (const std::optional<Millis> wait = prepare_replacement())
                    fail_over({.deletes_pod = needs_deletion(), .fenced_in = *wait});
                return;
            case Remedy::stop_then_heal:
                if (const std::optional<Millis> wait = prepare_replacement()) stop_then_heal(*wait);
                return;
            case Remedy::fail_over_now:
                out_.reason = "promoting a replica, which has the writes since the RDB that the master is loading";
                if (!detach_replicas()) fail_over({.fenced_in = facts_.time_until_old_pod_is_fenced()});
                return;
            case Remedy::keep_old_master:
                return keep(*facts_.master(), Millis(0));
            case Remedy::keep_best:
                return keep_best(true);
            case Remedy::keep_best_if_sure:
                return keep_best(state_.has_master() || facts_.do_all_respond() || facts_.is_due());
            case Remedy::heal_without_loss:
                // A demotion is somebody's decision, so only a choice that loses nothing may undo it.
                if (facts_.is_due()) out_.actions.emplace_back(action::Heal{"", subject()});
                return;
        }
    }

    // The next pod has no process to stop while it is Pending, and its deletion would not end on a dead machine.
    bool needs_deletion() const {
        const NodeState* master = facts_.master();
        const bool awaits_next_pod = master != nullptr && facts_.is_pod_gone() && master->not_running;
        return outage_.old_master != OldMaster::cut_off && !awaits_next_pod;
    }

    bool is_loading() const {
        return outage_.old_master == OldMaster::loading || outage_.old_master == OldMaster::loading_older_rdb;
    }

    // Returns whether any replica has yet to be detached.
    bool detach_replicas() {
        action::Detach detach;
        for (const NodeState& node : state_.nodes) {
            if (!node.is_replica() || redis::is_parked(*node.view) || node.view->loading == true) continue;
            const bool has_working_link = node.view->link_up == true && state_.view_of(node.master_node) != nullptr;
            if (!has_working_link) detach.replicas.push_back(node.name);
        }
        if (detach.replicas.empty()) return false;
        out_.actions.emplace_back(std::move(detach));
        return true;
    }

    // While the master is down, but not yet to be replaced. A start hook protects the replicas' data by itself, so
    // they are then detached only to make it yield.
    void protect_replicas() {
        const bool has_stopped = facts_.has_stopped();
        const bool replaces_at_restart = has_stopped && facts_.has_crashed_without_aof() &&
                                         facts_.has_current_replica() && !facts_.prefers_start_hook();
        const bool distrusts_hook = (has_stopped || facts_.is_due()) && facts_.could_mislead_start_hook();
        if (!model::is_hardened(state_) || replaces_at_restart || distrusts_hook) detach_replicas();
    }

    // Returns how long the promotion must still wait; nullopt if it is not this poll's turn.
    std::optional<Millis> prepare_replacement() {
        const int64_t seconds = std::chrono::ceil<std::chrono::seconds>(*situation_.failover_after).count();
        const bool uses_fence = outage_.old_master == OldMaster::cut_off;
        // The fence is to close just as --failover-after ends.
        if (facts_.time_until_due() > (uses_fence ? facts_.fence_delay() : Millis(0))) {
            out_.reason = fmt::format("waiting up to {} s for it to return with its data", seconds);
            protect_replicas();
            return std::nullopt;
        }
        out_.reason = facts_.keeps_crashing()
                          ? "promoting a replica, because it keeps crashing"
                          : fmt::format("promoting a replica, unless it is back {} s after its failure", seconds);
        if (detach_replicas()) return std::nullopt;

        // A pod that was deleted by force, or with its Node object, may still run.
        const bool awaits_fence = uses_fence || (facts_.is_pod_gone() && facts_.why_not_self_fencing().empty());
        const std::optional<Millis> fenced_in = awaits_fence ? facts_.time_until_fenced() : Millis(0);
        // The checks of the repair run during this wait.
        return fenced_in ? std::optional(std::max(*fenced_in, facts_.time_until_due())) : std::nullopt;
    }

    void fail_over(const action::FailOver& how) {
        for (const NodeState& node : state_.nodes) {
            const bool is_candidate = node.view && &node != facts_.master() && !has_known_gap(record_, node);
            if (is_candidate && would_resync_others(node)) suspend_fence(node);
        }
        out_.actions.emplace_back(how);
    }

    void stop_then_heal(Millis wait) {
        const NodeState* best = facts_.best_node();
        if (best == nullptr)
            out_.reason = undecided_data;
        else if (outage_.old_master == OldMaster::hung)
            out_.actions.emplace_back(action::DeletePod{record_.master});
        else
            keep(*best, wait);
    }

    void keep_best(bool is_sure) {
        out_.reason = undecided_data;
        const NodeState* best = facts_.best_node();
        // A start hook may still decide, unless its pod is detached.
        if (best == nullptr && model::is_hardened(state_)) return;
        if (detach_replicas())
            out_.reason = "detaching the replicas, so that no resync replaces the best data";
        else if (best != nullptr && is_sure)
            keep(*best, state_.has_master() ? Millis(0) : facts_.time_until_old_pod_is_fenced());
    }

    void keep(const NodeState& node, Millis fenced_in) {
        const auto responds = [](const NodeState& other) { return other.view.has_value(); };
        const bool will_lack_replica = would_resync_others(node) || std::ranges::count_if(state_.nodes, responds) == 1;
        // A master would accept writes before the repair has confirmed it.
        if (node.is_replica() && will_lack_replica) suspend_fence(node);
        out_.actions.emplace_back(action::Heal{node.name, subject(), fenced_in});
        out_.reason = &node == facts_.master() ? "keeping it as the master, because no other node has newer data"
                                               : fmt::format("promoting {}, because it has the best data", node.name);
    }

    // Each node that has no history in common with the new master is saved, and then needs a full resync.
    bool would_resync_others(const NodeState& candidate) const {
        return std::ranges::any_of(state_.nodes, [&](const NodeState& other) {
            if (&other == &candidate || !other.view) return false;
            const bool is_left_alone = &other == facts_.master() && other.view->loading == true;
            return !is_left_alone && redis::compare(*other.view, *candidate.view).replid.empty();
        });
    }

    void suspend_fence(const NodeState& candidate) {
        if (model::has_standard_fence(candidate)) out_.actions.emplace_back(action::SuspendFence{candidate.name});
    }

    static constexpr const char* undecided_data = "waiting until the nodes' data can be compared, or a person decides";

    const Situation& situation_;
    const InstanceState& state_;
    const GuardRecord& record_;
    const OutageFacts facts_;
    const OutageClass outage_;
    Reconciliation out_;
};

}  // namespace

Reconciliation reconcile_outage(const Situation& situation) {
    // Without --failover-after, the guard promotes no node.
    Reconciliation out =
        situation.failover_after ? OutageResponder(situation, classify(situation)).respond() : Reconciliation();
    const std::string& master = situation.record.master;
    if (out.alarms.empty())
        out.alarms.push_back({master.empty() ? situation.state.name : master, no_master_error(situation, out.reason)});
    if (!out.reason.empty()) out.reason = fmt::format("{}; {}", describe_failure(situation), out.reason);
    return out;
}

failover::SwitchOptions failover_options(const Situation& situation, const action::FailOver& action,
                                         TimePoint steady_now) {
    const GuardRecord& record = situation.record;
    const auto to_steady = [&](WallTime time) { return steady_now - (situation.now - time); };
    failover::SwitchOptions options;
    options.accept_data_loss = true;
    options.emergency_only = true;
    options.postpones_saves = true;
    options.failed = record.master;
    options.delete_old_pod = action.deletes_pod;
    options.promote = choice_among_restarted_replicas(situation);
    if (options.promote == record.master) options.promote.clear();
    if (options.promote.empty()) options.promote = best_replica_of_recorded_history(situation);
    options.avoid = OutageFacts(situation).stale_nodes();
    options.linked_since = to_steady(record.outage_since.value_or(situation.now)) - timing::link_margin;
    for (const auto& [name, node] : record.nodes)
        if (node.linked_at) options.linked_at[name] = to_steady(*node.linked_at);
    return options;
}

}  // namespace redisctl::guard
