#include "drain/evacuate.h"

#include "base/text.h"
#include "checks/drain_checks.h"
#include "checks/instance_checks.h"
#include "checks/verdicts.h"
#include "kube/drain_signs.h"
#include "model/home.h"
#include "observe/guard_presence.h"
#include "observe/observe.h"
#include "promotion/candidates.h"
#include "promotion/node_selection.h"
#include "promotion/switch_options.h"
#include "rules/broken_replicas.h"
#include "rules/guard_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace redisctl::drain {

namespace {

constexpr const char* evacuate_command = "evacuate";
constexpr Millis guard_switch_timeout{30'000};

class Evacuation {
  public:
    Evacuation(Context& context, const EvacuateOptions& options, changes::ChangeObserver& observer)
        : context_(context), k8s_node_(options.k8s_node), observer_(observer) {
        for (const std::string& name : options.overrides) {
            const bool is_own = std::ranges::count(drain_check_names(), name) > 0;
            (is_own ? own_overrides_ : switch_overrides_).push_back(name);
        }
    }

    Result<changes::Ended> run(const MoveMaster& move_master) {
        TRY(observe_instance());
        for (;;) {
            TRY(wait_for_guard());
            if (!passes() || !can_move_master(state(), k8s_node_)) return without_switch();
            const std::string master = state().masters.agreed;
            TRY_ASSIGN(changes::Ended ended, move_master(switch_options()));
            if (!ended) return ended;
            if (changes::exit_of(ended->report) == ExitCode::ok) return verified(std::move(*ended));
            if (!was_overtaken_by_guard(*ended, master)) return ended;
        }
    }

  private:
    const InstanceState& state() const { return observed_.instances.front(); }
    bool passes() const { return std::ranges::none_of(checks_, changes::refuses); }
    bool is_locked() const { return !state().kubernetes->lock_holder.value_or("").empty(); }
    bool may_wait_for_guard() const {
        return guard_runs_ && !observer_.is_dry_run() && !observer_.keeps_watching() && !wait_end_.passed();
    }

    Result<void> observe_instance() {
        TRY_ASSIGN(observed_, observe::observe(context_, {observe::Depth::measurements, observe::Scope::one}));
        rules::disregard_stray_replicas(observed_.instances.front());
        const Result<model::GuardLease> lease = observe::read_guard_lease(*context_.client(), state());
        abandoned_budget_.clear();
        if (lease)
            abandoned_budget_ = rules::find_abandoned_budget(*lease, state(), observe::guard_budget_name(state().name));
        const Result<bool> guard_runs = lease.transform(rules::has_working_guard);
        guard_runs_ = guard_runs.value_or(false);
        checks_ = drain_checks(state(), k8s_node_, guard_runs);
        check_schedulable_replica();
        // A running change may be about to move the master here. Without the permission there is nothing to read.
        const bool is_affected = has_pod_on(state(), k8s_node_);
        if (is_affected && is_locked()) failover::check_lock(state(), checks_);
        return failover::apply_overrides(checks_, own_overrides_, drain_check_names());
    }

    void check_schedulable_replica() {
        drained_elsewhere_.clear();
        if (!can_move_master(state(), k8s_node_)) return;
        bool can_take_over = false;
        for (const NodeState& node : state().nodes) {
            if (node.k8s_node == k8s_node_) continue;
            if (is_being_drained(node))
                drained_elsewhere_.push_back(node.name);
            else if (is_lasting_replica(node))
                can_take_over = true;
        }
        if (can_take_over) return;
        failover::Verdicts(checks_, "k8s-node", {}, "a replica on a Kubernetes node that is not being drained",
                           "uncordon one of them, or run: " + Hint::again("--override", "k8s-node"))
            .block("all connected replicas are on cordoned or tainted nodes");
    }

    // After `kubectl cordon`, a guard starts the same switch.
    Result<void> wait_for_guard() {
        while (is_locked() && may_wait_for_guard()) {
            observer_.progress("waiting for the guard's change to finish");
            TRY(context_.loop().pause(Deadline::after(Millis(300))));
            TRY(observe_instance());
        }
        return {};
    }

    bool was_overtaken_by_guard(const changes::OperationResult& result, const std::string& master) {
        if (changes::exit_of(result.report) != ExitCode::refused || !may_wait_for_guard()) return false;
        return observe_instance() && (is_locked() || state().masters.agreed != master);
    }

    failover::SwitchOptions switch_options() {
        failover::SwitchOptions options;
        options.planned_only = true;
        options.from = failover::k8s_node_selector(k8s_node_);
        options.avoid = {options.from};
        options.overrides = switch_overrides_;
        // The check "guard" covers the risk of a master outside its home pod.
        options.overrides.emplace_back("drift");
        options.avoid.insert(options.avoid.end(), drained_elsewhere_.begin(), drained_elsewhere_.end());

        const std::string home = model::home_pod(state(), state().system);
        for (const changes::Score& score : failover::candidates(state(), options, changes::Mode::planned))
            if (score.eligible && score.node == home) options.promote = home;
        return options;
    }

    // The switch itself checks for a cordon, which --override k8s-node accepts.
    bool is_being_drained(const fleet::Node& node) {
        const auto& k8s_nodes = state().kubernetes->k8s_nodes;
        const auto found = k8s_nodes.find(node.k8s_node);
        if (found == k8s_nodes.end() || !found->second) return false;
        if (std::ranges::count(switch_overrides_, "k8s-node") > 0) return false;
        const Deadline deadline = Deadline::after(Millis(5'000));
        const auto sign = kube::read_drain_sign(*context_.client(), *found->second, node.ns, node.pod,
                                                kube::Taints::repelling, deadline);
        // The node has a taint, and it is unknown whether the pod tolerates it.
        return !sign || !sign->empty();
    }

    Error not_safe() const {
        Error error = changes::refused_by(evacuate_command, checks_);
        error.message = fmt::format("draining {} is not safe for {}", k8s_node_, state().full_name());
        return error;
    }

    Result<changes::Ended> without_switch() {
        changes::Change change(context_, evacuate_command, observer_);
        change.examined(state());
        if (passes()) return declared_safe(change.nothing_to_do());
        changes::Plan plan = change.empty_plan();
        plan.checks = checks_;
        TRY(observer_.planned({plan}));
        return change.refuse(not_safe());
    }

    // A Sentinel may have promoted another replica than planned.
    changes::OperationResult verified(changes::OperationResult result) {
        const Result<void> observed = observe_instance();
        if (observed && has_master_on(state(), k8s_node_))
            failover::Verdicts(checks_, "master-moved", state().masters.agreed, "on another Kubernetes node",
                               Hint::again())
                .block("still on " + k8s_node_);
        // The guard takes the lock for a moment whenever it attaches a pod.
        std::erase_if(checks_, [](const changes::Check& check) { return check.name == "lock"; });
        if (observed && passes()) return declared_safe(std::move(result));
        result.report.errors.push_back(observed ? not_safe() : observed.error());
        result.report.outcome = result.report.changed ? changes::Outcome::incomplete : changes::Outcome::refused;
        return result;
    }

    changes::OperationResult declared_safe(changes::OperationResult result) {
        std::vector<Error>& warnings = result.report.warnings;
        for (const changes::Check& check : checks_)
            if (check.overridden)
                warnings.push_back({ErrorCode::refused, fmt::format("{} was overridden: {}", check.name, check.value),
                                    "required: " + check.limit, check.hint, "OVERRIDDEN"});
        for (const Finding& finding : abandoned_budget_)
            warnings.push_back({ErrorCode::conflict, finding.message, {}, finding.hint, finding.code});
        result.achieved.push_back(fmt::format("draining {} is safe for {}", k8s_node_, state().full_name()));
        return result;
    }

    Context& context_;
    const std::string k8s_node_;
    changes::ChangeObserver& observer_;
    const Deadline wait_end_ = Deadline::after(guard_switch_timeout);
    std::vector<std::string> own_overrides_, switch_overrides_;
    Observation observed_;
    std::vector<changes::Check> checks_;
    std::vector<std::string> drained_elsewhere_;  // replicas on other Kubernetes nodes that are being drained
    std::vector<Finding> abandoned_budget_;
    bool guard_runs_ = false;
};

}  // namespace

Result<void> validate_overrides(const std::vector<std::string>& overrides) {
    std::vector<std::string_view> names = drain_check_names();
    names.insert(names.end(), failover::overridable_checks().begin(), failover::overridable_checks().end());
    std::vector<changes::Check> none;
    return failover::apply_overrides(none, overrides, names);
}

Result<void> require_k8s_node(Context& context, const EvacuateOptions& options) {
    TRY_ASSIGN(const bool is_verified, failover::verify_k8s_node(context, options.k8s_node));
    if (is_verified || std::ranges::count(options.overrides, check_names::node_name) > 0) return {};
    return fail(Error{ErrorCode::refused,
                      fmt::format("cannot verify that the Kubernetes node '{}' exists", printable(options.k8s_node)),
                      "no selected Redis pod runs on it, and you may not read nodes",
                      "ask for the permission to get nodes; or, if the name is correct, run: " +
                          Hint::again("--override", check_names::node_name),
                      "CHECK_FAILED"});
}

Result<changes::Ended> evacuate(Context& context, const EvacuateOptions& options, changes::ChangeObserver& observer,
                                const MoveMaster& move_master) {
    return Evacuation(context, options, observer).run(move_master);
}

}  // namespace redisctl::drain
