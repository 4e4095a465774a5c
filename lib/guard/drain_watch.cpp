#include "guard/drain_watch.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "changes/lock/lease_lock.h"
#include "drain/drain_checks.h"
#include "failover/node_selection.h"
#include "kube/drain_signs.h"
#include "kube/reads.h"
#include "runner/change_event.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::guard {

namespace {

constexpr Millis drain_check_interval{500}, evacuation_retry_interval{3'000}, drain_api_timeout{2'000};
// How soon a deleted budget is restored, and a new permission is noticed.
constexpr Millis drain_refresh_interval{10'000};

}  // namespace

DrainWatch::DrainWatch(Context& context, const InstanceState& state, std::vector<std::string> overrides, Notify notify)
    : context_(context),
      overrides_(std::move(overrides)),
      notify_(std::move(notify)),
      hold_(*context.client(), state.ns, state.name) {
    // The other pods are evicted anyway, so keeping the master there would protect nothing.
    overrides_.emplace_back(drain::check_names::remaining_replicas);
    overrides_.emplace_back(drain::check_names::remaining_sentinels);
}

void DrainWatch::on_poll(const InstanceState& state, const std::string& master) {
    collect_evacuation();
    const auto node = std::ranges::find(state.nodes, master, &fleet::Node::name);
    if (node != state.nodes.end() && !node->k8s_node.empty()) master_ = *node;
    if (!master_ || !check_at_.passed()) return;
    check_at_ = Deadline::after(drain_check_interval);

    api_error_.reset();
    const Result<std::string> sign = read_drain_sign();
    if (!sign && sign.error().code == ErrorCode::forbidden) {
        note_once("drains are not watched", sign.error());
        check_at_ = Deadline::after(drain_refresh_interval);
        if (!hold_.pods().empty()) (void)hold_.release();
        return;
    }
    hold_master(state.name);
    if (!sign) {
        if (sign.error().code != ErrorCode::not_found) api_error_ = sign.error();
        return;
    }
    if (sign->empty()) evacuation_error_.reset();
    if (!sign->empty() && !evacuation_ && retry_at_.passed()) start_evacuation(state, *sign);
}

Result<std::string> DrainWatch::read_drain_sign() {
    kube::Client& client = *context_.client();
    const Deadline deadline = Deadline::after(drain_api_timeout);
    TRY_ASSIGN(const kube::K8sNode node, kube::read_now(client, deadline, kube::read_k8s_node, master_->k8s_node));
    return kube::read_drain_sign(client, node, master_->ns, master_->pod, deadline);
}

void DrainWatch::hold_master(const std::string& instance) {
    std::set<std::string> pods{master_->pod};
    const bool is_current = pods == hold_.pods() || !may_hold_;
    if (is_current && !refresh_hold_at_.passed()) return;
    refresh_hold_at_ = Deadline::after(drain_refresh_interval);

    // The old master stays protected until the switch has also moved the Services and the replicas.
    if (pods != hold_.pods() && !hold_.pods().empty()) {
        const auto lock =
            changes::LeaseLock::peek(*context_.client(), master_->ns, instance, Deadline::after(drain_api_timeout));
        const bool is_switching = evacuation_ || (lock && !lock->holder.empty() && !lock->note.empty());
        if (is_switching) pods.insert(hold_.pods().begin(), hold_.pods().end());
    }
    const Result<void> held = master_->labels.contains(kube::pod_name_label)
                                  ? hold_.hold(pods)
                                  : fail(ErrorCode::forbidden, master_->pod + " does not belong to a StatefulSet");
    may_hold_ = held || held.error().code != ErrorCode::forbidden;
    if (!may_hold_)
        note_once("a drain can evict the master before it is moved", held.error());
    else if (!held)
        api_error_ = held.error();
}

void DrainWatch::start_evacuation(const InstanceState& state, const std::string& sign) {
    evacuated_node_ = master_->k8s_node;
    if (!evacuation_error_)
        notify_(
            {"evacuate", master_->name, changes::StepStatus::started, {}, {}},
            printable(fmt::format("{} is {}; moving the master away from {}", evacuated_node_, sign, master_->name)));
    auto process = drain::EvacuationProcess::start(context_, state, {evacuated_node_, overrides_});
    if (process)
        evacuation_ = std::move(*process);
    else
        evacuation_error_ = process.error();
    retry_at_ = Deadline::after(evacuation_retry_interval);
}

void DrainWatch::collect_evacuation() {
    const std::optional<drain::EvacuationReport> report = evacuation_ ? evacuation_->poll() : std::nullopt;
    if (!report) return;
    evacuation_.reset();
    retry_at_ = Deadline::after(evacuation_retry_interval);
    has_moved_master_ = has_moved_master_ || report->changed;
    if (!report->unsafe) {
        evacuation_error_.reset();
        return notify_({"evacuate", report->to, changes::StepStatus::done, {}, {}},
                       fmt::format("the master has left {}, so the drain can continue", evacuated_node_));
    }
    // Causes hold offsets and times, and would raise a new alarm at each attempt.
    if (evacuation_error_ && evacuation_error_->message == report->unsafe->message) return;
    evacuation_error_ = report->unsafe;
    const changes::ChangeEvent event(context_, *master_, "RedisctlEvacuationFailed",
                                     fmt::format("the guard cannot move the master off {}: {} ({})", evacuated_node_,
                                                 evacuation_error_->message, evacuation_error_->cause));
}

std::vector<Alarm> DrainWatch::alarms() const {
    std::vector<Alarm> alarms;
    if (evacuation_error_) alarms.push_back({failover::k8s_node_selector(evacuated_node_), *evacuation_error_});
    if (api_error_ && api_error_->code != ErrorCode::interrupted) alarms.push_back({hold_.name(), *api_error_});
    return alarms;
}

void DrainWatch::note_once(const std::string& what, const Error& why) {
    if (!noted_.insert(what).second) return;
    context_.messages().note(fmt::format("{}: {}", what, why.message));
    for (const std::string_view line : split(why.hint, '\n'))
        if (!line.empty()) context_.messages().note(line);
}

void DrainWatch::stop() {
    const interrupt::Patience until_second_signal(2);
    const bool had_moved_master = std::exchange(has_moved_master_, false);
    while (evacuation_ && context_.loop().pause(Deadline::after(Millis(50)))) collect_evacuation();
    const bool has_just_left = std::exchange(has_moved_master_, has_moved_master_ || had_moved_master);
    if (hold_.pods().empty()) return;

    const bool is_draining = !has_just_left && !read_drain_sign().value_or("").empty();
    if (!is_draining && hold_.release()) return;
    context_.messages().note(fmt::format("{} still blocks the eviction of {}; start the guard again, or run: {}",
                                         hold_.name(), master_->pod,
                                         Hint::kubectl("delete pdb", "-n", master_->ns, hold_.name())));
}

}  // namespace redisctl::guard
