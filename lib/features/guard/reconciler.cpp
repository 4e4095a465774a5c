#include "guard/reconciler.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "guard/drain_response.h"
#include "guard/poller.h"
#include "guard/sentinel_master.h"
#include "model/self_fence.h"
#include "observe/guard_record_format.h"
#include "rules/guard_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace redisctl::guard {

Reconciler::Reconciler(GuardIo& io, const GuardOptions& options, GuardMode mode, GuardLog& log, Colocation& colocation)
    : io_(io),
      options_(options),
      log_(log),
      colocation_(colocation),
      mode_(mode),
      record_(observe::parse_guard_record(io.lease().record()).value_or(GuardRecord())) {
    log.status.is_active = true;
    log.status.progressed_at = SteadyClock::now();
    record_.blind_because = "it has not observed the instance yet";
    store_record();
}

Result<void> Reconciler::run() {
    do {
        TRY(step());
        if (options_.stands_by && yield_at_.passed()) return {};
    } while (pause());
    stop();
    return {};
}

Result<void> Reconciler::step() {
    log_.status.progressed_at = SteadyClock::now();
    is_outdated_ = false;
    Lease& lease = io_.lease();
    if (lease.is_failing() && latest_ != nullptr) gate_.run(situation(), {action::Reattach{}});
    // The Lease renews itself. Only an action needs a more recent renewal.
    Result<void> held = lease.validity() ? Result<void>() : lease.check();
    if (!held && held.error().reason == reasons::lock_lost) return held;
    if (held)
        poll();
    else
        poll_failed(held.error());
    store_record();
    return {};
}

bool Reconciler::pause() {
    Millis interval = fast_until_.passed() ? options_.interval : std::min(options_.interval, timing::fast_interval);
    if (is_outdated_) interval = Millis(0);
    const std::string master = log_.status.master;
    const bool follows = is_beside_sentinels() && !options_.master_service.empty() && latest_ != nullptr;
    const NodeState* node = follows ? latest_->node(master) : nullptr;
    if (node != nullptr && !node->view && node->error()->code == ErrorCode::timeout)
        interval = std::max(interval, timing::interval_during_election);

    for (const Deadline end = Deadline::after(interval);;) {
        const Deadline wake = follows ? end.earlier(Deadline::after(timing::fast_interval)) : end;
        if (!io_.pause(wake) || interrupt::count() > 0) return false;
        log_.status.progressed_at = SteadyClock::now();
        if (end.passed() || log_.status.master != master) return true;
        if (io_.lease().validity()) follow_sentinels();
    }
}

// Returns whether the observation is complete, and has been added to the record.
bool Reconciler::observe() {
    const Result<const InstanceState*> seen = io_.observe();
    if (seen) latest_ = *seen;
    if (interrupt::count() > 0) return false;
    std::optional<Error> failure = seen ? why_incomplete(*latest_) : seen.error();
    if (seen) yield_at_ = failure ? yield_at_.earlier(Deadline::after(timing::longest_blindness)) : Deadline::never();
    if (const Result<void> held = io_.lease().validity(); !held && !failure) failure = held.error();
    if (failure) {
        poll_failed(*failure);
        return false;
    }

    const InstanceState& state = *latest_;
    const bool has_same_master = record_.master.empty() || live_master(state, record_) != nullptr;
    const bool is_unchanged = has_same_master && is_steady(state, log_.status.master);
    // The record must not change because of a stale cache, or in a guard that has just lost its Lease.
    is_outdated_ = !is_unchanged && !(io_.confirm_observation() && io_.lease().check());
    if (is_outdated_) return false;

    update_mode(state);
    if (mode_.mode() == GuardMode::repairs_roles)
        update_record(record_, state, model::wall_clock_now());
    else
        record_.observed_at = model::wall_clock_now();
    if (!record_.outage_since) repairs_.forget_detachment();
    record_.blind_because.clear();
    store_record();
    log_.status.observed_at = record_.observed_at;
    log_.status.is_ready = true;
    return true;
}

void Reconciler::poll() {
    if (!observe()) return;
    const InstanceState& state = *latest_;
    report_master(current_master(state));
    if (saves_.on_poll(state)) saved_writes_.expect_files();
    if (!saves_.is_running()) saved_writes_.search(state);

    Situation now = situation();
    now.now = *record_.observed_at;
    Poll poll{state, mode_.mode(), current_master(state)};
    if (poll.mode == GuardMode::repairs_roles && live_master(state, record_) == nullptr) poll.master.clear();
    poll.is_serving =
        poll.mode == GuardMode::repairs_roles && !poll.master.empty() && routed_node(state) == poll.master;
    poll.is_cluster_settling = is_cluster_settling(record_.api_down_at, now.now);

    Reconciliation next = poll.mode == GuardMode::repairs_roles ? decide_roles(now, poll) : Reconciliation();
    if (repairs_.may_have_unfinished_change() && poll.mode == GuardMode::repairs_roles)
        next.actions.emplace_back(action::EndUnfinishedChange{});
    add_hand_over(poll, next);
    io_.add_service_duty(poll, next);
    io_.add_other_duties(poll, next);
    saved_writes_.on_poll(state, next);
    loss_reporter_.on_poll(state, next);

    is_outdated_ = gate_.run(now, next.actions, [&] {
        announce_watch();
        // The action can take a while, and one that keeps failing must not hide its alarm.
        log_.add_alarms(collect_alarms(now, next));
    });
    if (is_outdated_ || interrupt::count() > 0) return;
    announce_watch();

    std::vector<Alarm> alarms = collect_alarms(now, next);
    const auto is_about_past = [](const Alarm& alarm) { return alarm.error.reason == "WRITES_LOST"; };
    const bool has_problem = !std::ranges::all_of(alarms, is_about_past);
    // A running change passes through such states.
    if (has_problem && gate_.is_locked_by_another())
        for (Alarm& alarm : alarms) alarm.is_finding = alarm.is_finding || !is_about_past(alarm);
    std::ranges::move(alarms_from_findings(state, saves_.is_running()), std::back_inserter(alarms));
    log_.replace_alarms(alarms);
    const bool is_busy = !std::ranges::all_of(alarms, is_about_past) || saves_.is_running() || saved_writes_.is_busy();
    if (options_.failover_after) yield_if_colocated(state, is_busy);
}

Reconciliation Reconciler::decide_roles(Situation& situation, const Poll& poll) {
    const InstanceState& state = situation.state;
    situation.writes = ask_own_writes(io_.client(), second_masters(state, record_));
    situation.detached_for = repairs_.detached_for();
    situation.saves = saves_.states();
    Reconciliation next = reconcile(situation);

    log_.explain(record_.master, next.reason);
    if (const NodeState* master = state.node(poll.master)) report_fencing(state, *master);
    if (record_.outage_since > situation.now - timing::fast_period) fast_until_ = Deadline::after(timing::fast_period);
    if (!poll.is_serving) return next;

    StrandedClients::Verdict stranded = stranded_clients_.on_poll(state, SteadyClock::now());
    std::ranges::move(stranded.alarms, std::back_inserter(next.alarms));
    for (std::string& node : stranded.disconnect) next.actions.emplace_back(action::Disconnect{std::move(node)});
    return next;
}

void Reconciler::add_hand_over(const Poll& poll, Reconciliation& out) {
    const NodeState* master = poll.state.node(poll.master);
    if (options_.ignores_drains || poll.mode == GuardMode::standalone || master == nullptr) return;
    if (!drain::must_hand_over(poll.state, *master) || (poll.is_cluster_settling && !master->terminating)) return;
    drain::DrainSigns signs;
    for (const NodeState& node : poll.state.nodes)
        if (std::string sign = node.is_replica() ? io_.drain_sign_of(node).value_or("") : ""; !sign.empty())
            signs[node.pod] = std::move(sign);
    drain::DrainResponse response = drain::respond_to_drain(poll.state, *master, signs);
    if (response.action == drain::DrainResponse::Action::hand_over)
        out.actions.emplace_back(
            action::Evacuate{master->name, std::move(response.cause), true, std::move(response.avoid)});
}

// Of several alarms for one subject, the first counts.
std::vector<Alarm> Reconciler::collect_alarms(const Situation& situation, const Reconciliation& next) {
    std::vector<Alarm> alarms = saves_.alarms();
    std::ranges::move(gate_.failures(situation, next.actions), std::back_inserter(alarms));
    alarms.insert(alarms.end(), next.alarms.begin(), next.alarms.end());
    return alarms;
}

void Reconciler::update_mode(const InstanceState& state) {
    const GuardMode before = mode_.mode();
    mode_.update(state, SteadyClock::now());
    if (mode_.mode() == before) return;
    // What the record says about the master is from the time before.
    record_.master.clear();
    record_.outage_since.reset();
    record_.written_replid.clear();
    record_.master_data.reset();
    io_.messages().note(is_beside_sentinels()
                            ? "the instance has Sentinels now, so the guard leaves failures to them"
                            : "the instance has replicas and no Sentinels now, so the guard repairs its roles");
}

std::string Reconciler::current_master(const InstanceState& state) const {
    if (mode_.mode() == GuardMode::standalone) return state.masters.agreed;
    return is_beside_sentinels() ? elected_master(state.sentinels) : record_.master;
}

void Reconciler::yield_if_colocated(const InstanceState& state, bool is_busy) {
    const Result<std::optional<OwnPod>> found = io_.own_pod();
    if (!found) return;
    const OwnPod pod = found->value_or(OwnPod());
    const NodeState* master = state.node(record_.master);
    const bool shares_worker = master != nullptr && !pod.k8s_node.empty() && master->k8s_node == pod.k8s_node;
    const WallTime since = record_.beside_master_since.value_or(model::wall_clock_now());
    record_.beside_master_since = shares_worker ? std::optional(since) : std::nullopt;
    record_.guard_namespace = shares_worker ? pod.ns : "";
    record_.guard_pod = shares_worker ? pod.name : "";
    if (!options_.stands_by) return;

    // If all pods fail with that worker, a guard elsewhere has nothing to promote, and a hand-over only leaves a gap.
    const auto is_elsewhere = [&](const NodeState& node) { return node.k8s_node != pod.k8s_node; };
    const bool would_gain = shares_worker && std::ranges::any_of(state.nodes, is_elsewhere);
    const bool is_replacing_pod = state.missing_pods > 0 || std::ranges::any_of(state.nodes, &NodeState::terminating);
    if (!colocation_.should_offer_lease(would_gain, !is_busy && !is_replacing_pod, SteadyClock::now())) return;

    io_.messages().note(
        fmt::format("this guard shares {} with the master, so it lets a standby guard take over", pod.k8s_node));
    yield_at_ = Deadline::after(Millis(0));
}

void Reconciler::poll_failed(const Error& error) {
    if (error.code == ErrorCode::interrupted) return;
    io_.distrust_cache();
    record_.blind_because = error.message;
    log_.status.is_ready = false;
    log_.status.failed_polls++;
    log_.add_alarms({{"", error}});
}

void Reconciler::follow_sentinels() {
    const std::string elected = io_.ask_elected_master();
    report_master(elected);
    Reconciliation next;
    io_.add_service_duty({*latest_, mode_.mode(), elected}, next);
    gate_.run(situation(), next.actions);
}

void Reconciler::report_master(const std::string& master) {
    if (master.empty() || master == log_.status.master) return;
    const std::string before = std::exchange(log_.status.master, master);
    if (!has_announced_watch_) return;
    // A late kube-proxy sends the clients back to the former master.
    if (is_beside_sentinels() && !options_.master_service.empty())
        fast_until_ = Deadline::after(timing::kube_proxy_delay);
    log_.notify({"master", master, changes::StepStatus::done, {}, {}},
                fmt::format("{} is the master now{}", master, before.empty() ? "" : ", not " + before));
}

// A script may start its drain as soon as it reads this event, so it follows the first eviction hold.
void Reconciler::announce_watch() {
    if (std::exchange(has_announced_watch_, true)) return;
    log_.notify({"watch", current_master(*latest_), changes::StepStatus::started, {}, {}},
                fmt::format("watching {} every {} ms", latest_->full_name(), options_.interval.count()));
}

void Reconciler::report_fencing(const InstanceState& state, const NodeState& master) {
    const bool stopped_during_poll = master.view->good_replicas && !master.settings;
    if (!options_.failover_after || stopped_during_poll) return;
    const Finding forecast = rules::fencing_forecast(state, master);
    const bool can_fence = forecast.severity == Severity::info;
    log_.status.can_fence = can_fence;
    // The guard restores a fence that it has suspended, so the forecast's hint does not apply.
    if (const auto entry = record_.nodes.find(master.name); entry != record_.nodes.end() && entry->second.is_lowered)
        return;
    // Every restart of a replica would be logged twice, and one that stays away has its own alarm.
    if (logged_can_fence_.has_value() && std::ranges::any_of(state.nodes, &NodeState::error)) return;
    if (std::exchange(logged_can_fence_, can_fence) == can_fence) return;
    io_.messages().note(forecast.message, forecast.hint.empty() ? "" : "to change that: " + forecast.hint);
}

void Reconciler::store_record() {
    Lease& lease = io_.lease();
    record_.holder = lease.holder();
    record_.interval = options_.interval;
    record_.alarms = log_.alarms().recorded();
    record_.misses_cordons = log_.status.misses_cordons;
    record_.permitted_pods = log_.status.permitted_pods;
    record_.failover_after = mode_.mode() == GuardMode::repairs_roles ? options_.failover_after : std::nullopt;
    if (lease.take_outage()) log_.status.api_down_at = model::wall_clock_now();
    record_.api_down_at = std::max(record_.api_down_at, log_.status.api_down_at);
    const bool is_urgent =
        record_.master_run_id != stored_.master_run_id || record_.blind_because != stored_.blind_because;
    if (is_urgent && lease.validity())
        lease.store_now(observe::guard_record_text(record_));
    else
        lease.store_with_next_renewal(observe::guard_record_text(record_));
    stored_ = record_;
}

// It goes on polling while it finishes its work. A second signal ends that.
void Reconciler::stop() {
    const interrupt::Deferral until_second_signal;
    if (latest_ == nullptr || !io_.lease().validity()) return;
    io_.distrust_cache();
    gate_.allow_retries();
    // The same drain may be evicting the master, and the next guard may start too late for its stop hook.
    const bool is_evicted = io_.is_being_evicted();
    is_outdated_ = is_evicted;
    const Deadline end = Deadline::after(timing::longest_stop);
    while ((is_outdated_ || saved_writes_.is_busy()) && !end.passed() && pause() && step()) {
    }
    saved_writes_.warn_of_uncopied_files();

    // The successor of an evicted guard needs the eviction holds.
    Reconciliation last;
    if (!is_evicted) io_.add_last_duties(last);
    gate_.run(situation(), last.actions);
    const auto is_left = [&](const NodeState& node) {
        return model::is_fenced_master(node) ||
               (record_.outage_since && node.is_replica() && redis::is_parked(*node.view));
    };
    if (std::ranges::any_of(latest_->nodes, is_left))
        io_.messages().note("some nodes stay detached or fenced for the next guard; without one, run: " +
                            Hint("status"));
}

}  // namespace redisctl::guard
