#include "guard/outage.h"

#include "attachment/known_gaps.h"
#include "base/hint.h"
#include "base/reasons.h"
#include "fleet/unacknowledged.h"
#include "model/hardening.h"
#include "model/self_fence.h"
#include "model/surviving_data.h"
#include "model/workers.h"
#include "promotion/candidates.h"
#include "promotion/checks/emergency_checks.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "rules/broken_replicas.h"
#include "rules/emergency_findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace redisctl::guard {

namespace {

// For the time in which no guard has watched: a replica that lost its link this long before the outage has stale data.
constexpr Millis link_margin{300'000};
// Long enough for a volume to move, and for an image to be pulled.
constexpr Millis longest_wait_for_pod{300'000};
// The kubelet restarts a container within this time, unless it backs off for 10 s or more.
constexpr Millis container_restart_time{3'000};
// A master that has run for longer has too many new writes to be replaced without a person.
constexpr int64_t replaceable_uptime_seconds = 900;

// The nodes that respond, and are known to lack writes.
std::vector<std::string> nodes_with_gap(const Situation& situation) {
    std::vector<std::string> names;
    for (const NodeState& node : situation.state.nodes)
        if (node.view && has_known_gap(situation.record, node)) names.push_back(node.name);
    return names;
}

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

class OutageDecision {
  public:
    explicit OutageDecision(const Situation& situation)
        : situation_(situation),
          state_(situation.state),
          record_(situation.record),
          master_(state_.node(record_.master)),
          lasted_(situation.now - record_.outage_since.value_or(situation.now)) {
        if (const auto entry = record_.nodes.find(record_.master); entry != record_.nodes.end())
            recorded_ = entry->second;
    }

    Reconciliation decide() {
        if (situation_.failover_after && is_master_silent()) replace_silent_master();
        if (situation_.failover_after && !is_master_silent()) restore_best_data();
        if (out_.alarms.empty()) out_.alarms.push_back({subject(), no_master_error()});
        return std::move(out_);
    }

  private:
    const std::string& subject() const { return record_.master.empty() ? state_.name : record_.master; }
    bool is_master_silent() const { return !record_.master.empty() && state_.view_of(record_.master) == nullptr; }
    bool do_all_respond() const {
        return state_.missing_pods == 0 && std::ranges::none_of(state_.nodes, &NodeState::error);
    }
    bool is_due(Millis lead = Millis(0)) const { return lasted_ + lead >= failover_delay(); }

    // On a hardened release, a replica takes over at the master's restart anyway.
    Millis failover_delay() const {
        const bool awaits_only_restart = model::is_hardened(state_) && has_crashed_again() && has_ready_replica();
        return awaits_only_restart ? std::min(*situation_.failover_after, container_restart_time)
                                   : *situation_.failover_after;
    }

    // Only the pod's status proves a crash: a refused connection could also come from a firewall.
    bool has_crashed_again() const {
        if (!is_master_silent() || is_pod_gone() || !master_->not_running || !has_stopped() || !can_delete_pod())
            return false;
        const kube::Pod* pod = kube::pod_named(state_.pods, master_->pod);
        const auto is_down_again = [](const kube::ContainerStatus& one) { return !one.running && one.restarts > 0; };
        return pod != nullptr && std::ranges::any_of(pod->statuses, is_down_again);
    }

    std::string what_happened() const {
        const std::vector<std::string>& masters = state_.masters.claimed;
        if (record_.master.empty() && masters.empty()) return "no node is a master";
        if (record_.master.empty())
            return fmt::format("another node may have better data than {}", fmt::join(masters, " or "));
        const redis::NodeView* view = state_.view_of(record_.master);
        if (view == nullptr) return record_.master + " does not respond";
        if (view->run_id == record_.master_run_id) return record_.master + " is no longer the master";
        return record_.master + " was restarted";
    }

    Error no_master_error() const {
        Error error{ErrorCode::conflict, fmt::format("{} has no master", state_.name), what_happened(), Hint("heal"),
                    "NO_MASTER"};
        if (!situation_.failover_after) error.cause += "; without --failover-after, the guard promotes no node";
        // The alarm begins while the replicas' links are still up, and so before the finding NO_MASTER.
        const bool is_unreachable = is_master_silent() && (master_ == nullptr || model::is_gone(*master_->error()));
        if (is_unreachable && !state_.has_master())
            error.hint = Hint("failover", rules::replace_master_arguments(record_.master));
        for (const Finding& finding : state_.findings) {
            const bool is_about_data = finding.code == "MASTER_EMPTIED" || finding.code == "MASTER_OUTDATED";
            if (is_about_data) error.message = finding.message;
            if ((is_about_data || finding.code == "NO_MASTER") && !finding.hint.empty()) error.hint = finding.hint;
        }
        return error;
    }

    // By the same evidence as an emergency failover. A master that a replica still hears must not lose that replica.
    bool is_confirmed_down() const {
        if (master_ != nullptr && !model::is_gone(*master_->error())) return false;
        InstanceState assumed = state_;
        assumed.masters.current = record_.master;
        if (failover::open_link(assumed)) return false;
        bool has_witness = has_stopped();
        for (const failover::Evidence& evidence : failover::hear_evidence(assumed)) {
            if (evidence.says_dead == failover::SaysDead::no) return false;
            has_witness |= evidence.witness != "redisctl" && evidence.says_dead == failover::SaysDead::yes;
        }
        return has_witness;
    }

    bool is_pod_gone() const {
        return master_ == nullptr || (!recorded_.pod_uid.empty() && master_->uid != recorded_.pod_uid);
    }
    bool has_stopped() const { return master_ == nullptr || rules::is_stopped(state_, *master_, *master_->error()); }
    bool can_delete_pod() const {
        return master_ == nullptr || (!master_->terminating && !master_->worker.has_failed());
    }

    // Until Kubernetes reports a worker as NotReady, a silent machine is the only sign that a deletion would not end.
    bool prefers_deletion() const {
        if (!can_delete_pod()) return false;
        if (is_pod_gone() || has_stopped()) return true;
        return master_->error()->reason == reasons::no_answer && !fleet::is_unacknowledged(*master_->error());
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

    // Measured by the replicas, so that it holds whichever guard has detached them. nullopt: one is still attached.
    std::optional<Millis> time_until_fenced() const {
        constexpr Millis rounding{1'000};
        Millis left(0);
        for (const NodeState& node : state_.nodes) {
            if (!node.is_replica() || state_.view_of(node.master_node) != nullptr) continue;
            // Its process has had no link to the old master.
            if (&node == master_) continue;
            const redis::NodeView& view = *node.view;
            if (!redis::is_parked(view)) return std::nullopt;
            Millis unlinked = std::chrono::seconds(view.link_down_seconds.value_or(view.uptime_seconds.value_or(0)));
            // The delay allows for that count being a second too high. This guard's own time needs no such allowance.
            const std::optional<Millis>& exact = situation_.detached_for;
            if (exact && *exact < unlinked + rounding) unlinked = std::max(unlinked, *exact + rounding);
            left = std::max(left, model::fence_delay(recorded_.fence) - unlinked);
        }
        return left;
    }

    void replace_silent_master() {
        if (!is_confirmed_down()) return;
        const std::string why_unfenced = model::why_not_self_fencing(state_, record_.master, recorded_.fence);
        const bool uses_fence = why_unfenced.empty() && !prefers_deletion();
        const bool can_stop = uses_fence || can_delete_pod();
        const bool can_replace = can_stop && !have_all_replicas_gaps();
        if (!can_replace && is_due())
            out_.alarms.push_back({subject(), have_all_replicas_gaps() ? gap_error() : not_gone_error(why_unfenced)});

        // The start hook of a hardened release protects the replicas' data itself, and waits while one is detached.
        const Millis lead = uses_fence ? model::fence_delay(recorded_.fence) : Millis(0);
        const bool replaces_now = can_replace && is_due(lead);
        const bool replaces_at_restart = has_stopped() && has_ready_replica();
        const bool must_detach = !model::is_hardened(state_) || replaces_now || replaces_at_restart;
        if (must_detach && detach_replicas()) return;
        if (!replaces_now) return;

        // A pod that was deleted by force, or with its Node object, may still run.
        const bool awaits_fence = uses_fence || (why_unfenced.empty() && is_pod_gone());
        const std::optional<Millis> fenced_in = awaits_fence ? time_until_fenced() : Millis(0);
        if (!fenced_in) return;
        // The checks of the repair run during this wait.
        const Millis wait = std::max(*fenced_in, failover_delay() - lasted_);
        if (!state_.has_master())
            fail_over({.deletes_pod = !uses_fence, .fenced_in = wait});
        else if (uses_fence || has_stopped())
            keep_best_node(wait);  // the chart has started another master meanwhile
    }

    void fail_over(const action::FailOver& how) {
        for (const NodeState& node : state_.nodes) {
            const bool is_candidate = node.view && &node != master_ && !has_known_gap(record_, node);
            if (is_candidate && would_resync_others(node)) suspend_fence(node);
        }
        out_.actions.emplace_back(how);
    }

    // A repair saves and resyncs each node that has no history in common with the new master.
    bool would_resync_others(const NodeState& candidate) const {
        return std::ranges::any_of(state_.nodes, [&](const NodeState& other) {
            if (&other == &candidate || !other.view) return false;
            const bool is_left_alone = &other == master_ && other.view->loading == true;
            return !is_left_alone && redis::compare(*other.view, *candidate.view).replid.empty();
        });
    }

    void suspend_fence(const NodeState& candidate) {
        if (model::has_standard_fence(candidate)) out_.actions.emplace_back(action::SuspendFence{candidate.name});
    }

    bool has_ready_replica() const {
        return std::ranges::any_of(state_.nodes, [&](const NodeState& node) {
            if (!node.is_replica() || node.view->loading == true || node.terminating || node.view->priority == 0)
                return false;
            // One that has restarted too has only its own files.
            return node.view->link_down_seconds >= 0 && !has_known_gap(record_, node);
        });
    }

    // If the master's pod was deleted by force on a silent machine, its process may run beside that of the new pod.
    Millis time_until_old_pod_is_fenced() const {
        if (!recorded_.was_cut_off || recorded_.fence.min_replicas == 0) return Millis(0);
        return time_until_fenced().value_or(Millis(0));
    }

    bool have_all_replicas_gaps() const {
        const auto responds = [](const NodeState& node) { return node.view.has_value(); };
        const std::vector<std::string> stale = nodes_with_gap(situation_);
        return !stale.empty() && std::ssize(stale) == std::ranges::count_if(state_.nodes, responds);
    }

    Error gap_error() const {
        return {ErrorCode::conflict,
                fmt::format("{} is not replaced, because it may have accepted writes after {} had left", record_.master,
                            fmt::join(nodes_with_gap(situation_), " and ")),
                "the guard waits for a node that has those writes",
                fmt::format("if no such node can return, make sure that {} has stopped, then give them up: {}",
                            record_.master, Hint("failover", "--accept-data-loss", "--failed", record_.master)),
                "REPLICAS_STALE"};
    }

    Error not_gone_error(const std::string& why_unfenced) const {
        std::string cause = fmt::format("{} is being deleted, and its process may still run", master_->pod);
        if (master_->worker.has_failed()) cause = model::describe_worker(*master_);
        return {ErrorCode::conflict,
                fmt::format("{} is not replaced, because it may still accept writes", record_.master),
                cause + "; " + why_unfenced,
                "make sure that the pod's Kubernetes node is powered off, then run: " +
                    Hint("failover", "--accept-data-loss", "--failed", record_.master),
                "NOT_GONE"};
    }

    // Writes would wait for the load, and behind a self-fence also for a full resync. On a hardened release the master
    // restarts as a replica, and its start hook does not promote it beside a detached one.
    bool may_replace_loading_master() const {
        const bool is_loading = master_ != nullptr && master_->is_replica() && master_->view->loading == true;
        if (!is_loading || master_->view->run_id == record_.master_run_id) return false;
        return model::is_hardened(state_) && !state_.has_master() && has_ready_replica();
    }

    // The start hook has no record, so it would wait for the nodes that it cannot read until its timeout.
    bool may_end_start_hooks_wait() const {
        constexpr int64_t first_poll_seconds = 3;
        if (master_ == nullptr || master_ != model::node_awaiting_promotion(state_) || state_.has_master())
            return false;
        const bool is_waiting = !do_all_respond() && master_->view->uptime_seconds >= first_poll_seconds;
        const bool has_restarted = master_->view->run_id != record_.master_run_id;
        if (!is_waiting || !has_restarted || master_->terminating || recorded_.was_cut_off) return false;
        return has_only_complete_copy(record_, state_);
    }

    std::vector<std::string> recently_lost_replicas() const {
        std::vector<std::string> names;
        for (const auto& [name, entry] : record_.nodes) {
            const bool is_scaled_away = state_.node(name) == nullptr && state_.missing_pods == 0;
            const bool was_linked = entry.linked_at >= situation_.now - lasted_ - link_margin;
            if (state_.view_of(name) == nullptr && !is_scaled_away && was_linked) names.push_back(name);
        }
        return names;
    }

    bool has_master_loaded_older_rdb() const { return master_ != nullptr && has_loaded_older_rdb(record_, *master_); }

    // An absent replica may have the writes that the master's RDB lacks. The start hook would promote the master at its
    // timeout, so the guard detaches the master: the hook promotes no detached server.
    bool await_lost_replicas() {
        if (!model::is_hardened(state_) || state_.has_master() || lasted_ > longest_wait_for_pod) return false;
        const auto is_back = [&](const NodeState& node) {
            return &node != master_ && node.view && redis::key_count(*node.view) > 0 && !has_known_gap(record_, node);
        };
        if (!has_master_loaded_older_rdb() || std::ranges::any_of(state_.nodes, is_back)) return false;
        const std::vector<std::string> replicas = recently_lost_replicas();
        if (replicas.empty()) return false;
        detach_replicas();
        out_.alarms.push_back(
            {subject(),
             {ErrorCode::conflict, fmt::format("{} has restarted with older data, and is not promoted", record_.master),
              fmt::format("the guard waits up to {} s for {}, which may have the later writes",
                          longest_wait_for_pod.count() / 1'000, fmt::join(replicas, " or ")),
              "to give them up: " + Hint("heal", "--keep", record_.master, "--apply"), "NO_MASTER"}});
        return true;
    }

    // The old master's pod responds, with another process or as a replica.
    void restore_best_data() {
        const auto hears_unknown_master = [&](const NodeState& node) {
            return node.is_replica() && model::has_live_link(*node.view) && state_.view_of(node.master_node) == nullptr;
        };
        const auto is_established_master = [&](const NodeState& node) {
            if (is_deposed_master(record_, node) && routed_node(state_) != node.name) return false;
            const bool is_serving = node.is_master() && node.view->wanted_replicas != redis::fencing_minimum;
            return is_serving && node.view->uptime_seconds > replaceable_uptime_seconds;
        };
        if (std::ranges::any_of(state_.nodes, hears_unknown_master)) return;
        if (may_replace_loading_master()) {
            if (!detach_replicas()) fail_over({.fenced_in = time_until_old_pod_is_fenced()});
            return;
        }
        if (await_lost_replicas()) return;
        if (may_end_start_hooks_wait()) return keep(*master_, Millis(0));
        if (is_start_hook_at_work(state_, record_)) return;
        if (std::ranges::any_of(state_.nodes, is_established_master)) return;

        // A demotion is somebody's decision, so only a choice that loses nothing may undo it.
        const bool was_demoted = master_ != nullptr && master_->view->run_id == record_.master_run_id;
        if (was_demoted && !state_.has_master()) {
            if (is_due()) out_.actions.emplace_back(action::Heal{"", subject()});
            return;
        }

        if (record_.master.empty() && !do_all_respond()) return;
        // Only a promotion ends the start hook's wait for detached replicas.
        const auto is_detached = [](const NodeState& node) {
            return node.is_replica() && redis::is_parked(*node.view);
        };
        const bool waits_for_hook =
            !is_due() && !state_.has_master() && std::ranges::none_of(state_.nodes, is_detached);
        if (model::is_hardened(state_) && (waits_for_hook || best_node().empty())) return;
        if (detach_replicas()) return;
        if (state_.has_master()) return keep_best_node(Millis(0));
        if (do_all_respond() || is_due() || has_ready_replica()) keep_best_node(time_until_old_pod_is_fenced());
    }

    std::vector<std::string> nodes_with_best_data() const {
        const model::DataRanking ranking = rank_with_record(state_, record_, situation_.now);
        const NodeState* restarted = state_.only_master();
        // Its first new writes make the ranking hesitate. They are saved to a file, and replicated writes count more.
        if (restarted != nullptr && (ranking.best.empty() || ranking.is_best(restarted->name)))
            if (const NodeState* replica = replica_with_lost_data(state_, record_, *restarted)) return {replica->name};
        // Repeated restarts erase the common history. The last master then stays, and the other datasets are saved.
        const auto is_on_last_master = [&](const std::string& choice) {
            const redis::NodeView* last = state_.view_of(record_.master);
            return choice == record_.master ||
                   (last != nullptr && redis::compare(*state_.view_of(choice), *last).only_first == 0);
        };
        const bool may_stay = is_due() && std::ranges::any_of(ranking.choices, is_on_last_master);
        return may_stay ? std::vector{record_.master} : ranking.best;
    }

    // Empty if the data does not decide.
    std::string best_node() const {
        const auto is_loading = [](const NodeState& node) { return node.view && node.view->loading == true; };
        if (std::ranges::any_of(state_.nodes, is_loading)) return {};
        std::vector<std::string> best = nodes_with_best_data();
        std::erase_if(best, [&](const std::string& name) { return !may_become_master(*state_.node(name)); });
        if (best.empty()) return {};
        // The Services lead there already.
        return std::ranges::count(best, record_.master) > 0 ? record_.master : best.front();
    }

    bool may_become_master(const NodeState& node) const {
        if (node.terminating || (node.is_replica() && node.view->priority == 0)) return false;
        if (do_all_respond() || (&node == master_ && has_only_complete_copy(record_, state_))) return true;
        // await_lost_replicas() has ended its wait, and no start hook is left to promote a node.
        if (has_master_loaded_older_rdb() && redis::is_parked(*master_->view)) return true;
        if (has_known_gap(record_, node)) return false;
        // Without all nodes, only a replica that followed the master to the end shows how new the data must be.
        return std::ranges::any_of(state_.nodes, [&](const NodeState& witness) {
            if (!witness.is_replica() || !witness.view->link_down_seconds) return false;
            return std::chrono::seconds(*witness.view->link_down_seconds) <= lasted_ + link_margin;
        });
    }

    void keep_best_node(Millis fenced_in) {
        if (const NodeState* best = state_.node(best_node())) keep(*best, fenced_in);
    }

    void keep(const NodeState& node, Millis fenced_in) {
        const auto responds = [](const NodeState& other) { return other.view.has_value(); };
        const bool will_lack_replica = would_resync_others(node) || std::ranges::count_if(state_.nodes, responds) == 1;
        // A master would accept writes before the repair has confirmed it.
        if (node.is_replica() && will_lack_replica) suspend_fence(node);
        out_.actions.emplace_back(action::Heal{node.name, subject(), fenced_in});
    }

    const Situation& situation_;
    const InstanceState& state_;
    const GuardRecord& record_;
    const NodeState* const master_;  // nullptr if its pod does not exist
    const Millis lasted_;
    model::RecordedNode recorded_;  // the master's entry
    Reconciliation out_;
};

}  // namespace

Reconciliation reconcile_outage(const Situation& situation) {
    return OutageDecision(situation).decide();
}

failover::SwitchOptions failover_options(const Situation& situation, const action::FailOver& action,
                                         TimePoint steady_now) {
    const GuardRecord& record = situation.record;
    const auto to_steady = [&](WallTime time) { return steady_now - (situation.now - time); };
    failover::SwitchOptions options;
    options.accept_data_loss = true;
    options.emergency_only = true;
    options.failed = record.master;
    options.delete_old_pod = action.deletes_pod;
    options.promote = failover::best_restarted_replica(situation.state);  // no user is there to choose
    if (options.promote.empty()) options.promote = best_replica_of_recorded_history(situation);
    options.avoid = nodes_with_gap(situation);
    options.linked_since = to_steady(record.outage_since.value_or(situation.now)) - link_margin;
    for (const auto& [name, node] : record.nodes)
        if (node.linked_at) options.linked_at[name] = to_steady(*node.linked_at);
    return options;
}

}  // namespace redisctl::guard
