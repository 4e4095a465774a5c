#include "upgrade/scale.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/reasons.h"
#include "base/text.h"
#include "checks/verdicts.h"
#include "health/complaints.h"
#include "kube/changes.h"
#include "kube/request.h"
#include "model/addresses.h"
#include "model/hardening.h"
#include "model/system.h"
#include "observe/guard_presence.h"
#include "observe/observe.h"
#include "observe/roles.h"
#include "promotion/access_needed.h"
#include "promotion/switch_options.h"
#include "rules/guard_alarms.h"
#include "rules/pod_readiness.h"
#include "runner/data_replacement.h"
#include "runner/wait.h"
#include "sentinels/change.h"
#include "upgrade/helm_path.h"
#include "upgrade/retried_switch.h"
#include "upgrade/scale_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

namespace redisctl {

namespace {

using changes::Check;
using changes::Outcome;

constexpr Millis scale_request{10'000}, sentinels_hear{10'000};

class Scale {
  public:
    Scale(Context& context, ScaleOptions options, changes::ChangeObserver& observer)
        : context_(context),
          options_(std::move(options)),
          observer_(observer),
          change_(context, options_.what == Scaled::replicas ? "scale replicas" : "scale sentinels", observer) {}

    Result<changes::Ended> run() {
        if (context_.globals().without_kubernetes())
            return fail(ErrorCode::not_found, fmt::format("{} works only in Kubernetes", change_.command()),
                        "you used --host or --sentinel", "on plain hosts, start the server with replicaof HOST PORT");
        for (const std::string& name : options_.overrides)
            if (name != operator_check) of_switch_.push_back(name);
        // Reject a misspelled override before any change.
        std::vector<Check> none;
        TRY(failover::apply_overrides(none, of_switch_));
        TRY_ASSIGN(InstanceState state, observe::for_change(context_, failover::access_for({})));
        change_.examined(state);
        const Result<ScaleTarget> target = find_scale_target(*context_.client(), state, options_);
        if (!target && target.error().code != ErrorCode::refused) return fail(target.error());
        if (!target) return change_.refuse(target.error());
        target_ = *target;
        has_sentinels_ = !state.sentinels.empty();
        if (target_.count == options_.count && settled(state).empty()) return change_.nothing_to_do();
        if (const std::optional<Error> why = model::operator_owns_roles(state); why && leaves(state.masters.agreed))
            return change_.refuse(*why);
        changes::Plan plan = change_.empty_plan();
        plan.checks = scale_checks(state, target_, options_);
        plan.notes = target_.notes;
        if (model::is_hardened(state) || adds_named_pods()) {
            const Result<model::GuardLease> lease = observe::read_guard_lease(*context_.client(), state);
            if (std::optional<std::string> note = helm_suffices_note(state, lease))
                plan.notes.insert(plan.notes.begin(), std::move(*note));
            if (lease && adds_named_pods()) warn_of_unguarded_pods(state, *lease);
        }
        changes::Proposal proposal{.about = fmt::format("{} -> {} pods", target_.count, options_.count)};
        // The switch away from a pod that is removed already reports this.
        proposal.expected_findings = {"HOME_DRIFT"};
        proposal.overrides = &options_.overrides;
        proposal.describe = [this](changes::OperationResult& result) {
            result.achieved = achieved_;
            if (!result.report.errors.empty() && result.report.errors.front().hint.empty())
                result.report.errors.front().hint = Hint::again();
        };
        return change_.run(std::move(plan), proposal, tasks(state));
    }

  private:
    bool adds_named_pods() const {
        return options_.what == Scaled::replicas && target_.workload.kind == "StatefulSet" &&
               options_.count > target_.count;
    }

    // The guard's Role may list the pods by name.
    void warn_of_unguarded_pods(const InstanceState& state, const model::GuardLease& lease) {
        if (!lease.newest_record()) return;
        const std::vector<std::string>& permitted = lease.newest_record()->permitted_pods;
        if (permitted.empty()) return;
        std::vector<std::string> unlisted;
        for (int64_t index = target_.count; index < options_.count; index++) {
            std::string pod = fmt::format("{}-{}", target_.workload.name, target_.first_ordinal + index);
            if (std::ranges::count(permitted, pod) == 0) unlisted.push_back(std::move(pod));
        }
        if (unlisted.empty()) return;
        context_.messages().warn(
            {ErrorCode::forbidden, fmt::format("the guard's Role does not list {}", some_of(unlisted)),
             "a guard cannot replace or move a master in a pod that redisPods leaves out",
             "when the new pods are running, " + rules::renew_guard_values_hint(state), rules::failover_not_permitted});
    }

    // Pods of the highest ordinals go first.
    bool leaves(const std::string& node) const {
        const std::string prefix = target_.workload.name + "-";
        if (target_.workload.kind != "StatefulSet" || !node.starts_with(prefix)) return false;
        const std::optional<int64_t> ordinal = parse_int(node.substr(prefix.size()));
        return ordinal && *ordinal >= target_.first_ordinal + options_.count;
    }

    std::vector<changes::Task> tasks(const InstanceState& state) {
        const std::string& master = state.masters.agreed;
        std::vector<changes::Task> all;
        if (leaves(master))
            all.push_back(
                {.id = "switch",
                 .why = fmt::format("Fail over from {}, whose pod will be removed, to a remaining replica.", master),
                 .lines = {"redisctl failover (run automatically)"},
                 .node = master,
                 .prompt = changes::Task::Prompt::by_part,
                 .run = [this, &state](changes::TaskRun& run) { return switch_away(run, state); }});
        all.push_back(
            {.id = "scale",
             .why = fmt::format("Set {} of {} to {}.", target_.field, target_.name(), options_.count),
             .lines = {fmt::format(R"(kubectl patch {} --type=json -p '[{{"op":"replace","path":"{}","value":{}}}]')",
                                   target_.name(), target_.path, options_.count)},
             .run = [this, &state](changes::TaskRun& run) { return patch(run, state.ns); }});
        if (target_.count != options_.count) all.back().writes = {count_field(master)};
        all.back().undo_after_reset = [this] {
            achieved_.clear();
            if (options_.count > target_.count)
                context_.messages().note("the volume claims of the added pods may remain: " +
                                         Hint::kubectl("get pvc", "-n", change_.result().ns));
            return Result<void>();
        };
        all.push_back({.id = "settle",
                       .why = "Wait until all pods are Ready and in sync.",
                       .kind = changes::Task::Kind::reads,
                       .run = [this](changes::TaskRun& run) { return wait_for_pods(run); }});
        if (has_sentinels_)
            all.push_back({.id = "sentinels",
                           .why = "Wait until every Sentinel reports the correct replica and Sentinel counts; reset "
                                  "any Sentinels that still list a removed pod, one at a time.",
                           .lines = {"redisctl sentinel reset"},
                           .run = [this](changes::TaskRun& run) { return wait_for_sentinels(run); }});
        return all;
    }

    kube::ObjectField count_field(const std::string& master) const {
        const bool is_operated = target_.resource.plural == kube::resource::redis_failovers.plural;
        std::string remedy = "commit the new number";
        if (leaves(master)) remedy += ", but first move the master to a pod that stays: " + Hint("failover");
        return {target_.resource,     is_operated ? "RedisFailover" : target_.workload.kind,
                target_.object,       target_.path,
                "the number of pods", remedy};
    }

    Result<void> switch_away(changes::TaskRun& run, const InstanceState& state) {
        const std::string& master = state.masters.agreed;
        failover::SwitchOptions options;
        options.from = master;
        options.overrides = of_switch_;
        for (const std::string& node : state.names())
            if (leaves(node) && node != master) options.avoid.push_back(node);
        TRY_ASSIGN(const changes::Report report, switch_with_retry(context_, options, has_sentinels_, run, observer_));
        if (report.outcome == Outcome::done || report.outcome == Outcome::noop) return {};
        return fail(switch_failed(master, report));
    }

    // The Sentinels may have promoted one of them since the plan was made.
    Result<void> check_leaving_nodes() {
        TRY_ASSIGN(const Observation seen, observe::roles_of_one(context_));
        const InstanceState& state = seen.state();
        for (const NodeState& node : state.nodes)
            if (leaves(node.name)) TRY(changes::check_data_replacement(context_, state, node.name));
        return {};
    }

    Result<void> patch(changes::TaskRun& run, const std::string& ns) {
        if (target_.count == options_.count) return {};
        if (options_.count < target_.count) TRY(check_leaving_nodes());
        const auto patched = kube::guarded_patch(*context_.client(), target_.resource, ns, target_.object,
                                                 {{"test", target_.path, std::to_string(target_.count)},
                                                  {"replace", target_.path, std::to_string(options_.count)}},
                                                 Deadline::after(scale_request));
        if (patched || patched.error().reason == reasons::uncertain) run.mark_changed();
        TRY(patched);
        achieved_.push_back(
            fmt::format("{} has {} {} (previously {})", target_.name(), options_.count, target_.field, target_.count));
        return {};
    }

    // What is missing; empty: nothing.
    std::string settled(const InstanceState& state) const {
        // First, because a pod that cannot start also holds back the next ones.
        if (std::string why = rules::why_not_all_up(state); !why.empty()) return why;
        if (state.masters.agreed.empty()) return "the master is unknown";
        const int64_t there = target_.count_of(state, options_.what);
        if (there != options_.count) return fmt::format("{} of {} pods exist", there, options_.count);
        for (const NodeState& node : state.nodes)
            if (!node.view || (node.name != state.masters.agreed &&
                               (node.master_node != state.masters.agreed || node.view->link_up != true)))
                return fmt::format("{} is not in sync with {}", node.name, state.masters.agreed);
        return {};
    }

    static std::string counts_wrong(const Observation& seen) {
        const InstanceState& state = seen.state();
        const auto replicas = static_cast<int64_t>(state.nodes.size()) - 1,
                   others = static_cast<int64_t>(state.sentinels.size()) - 1;
        for (const SentinelState& sentinel : state.sentinels) {
            if (!sentinel.master) return fmt::format("{} does not monitor the master", sentinel.name);
            const redis::SentinelMaster& master = *sentinel.master;
            if (master.known_replicas != replicas || master.known_sentinels != others)
                return fmt::format("{} reports {} replicas and {} other Sentinels, expected {} and {}", sentinel.name,
                                   master.known_replicas.value_or(0), master.known_sentinels.value_or(0), replicas,
                                   others);
        }
        return {};
    }

    Result<void> wait_for_pods(changes::TaskRun& run) {
        auto watch = changes::SyncWatch::with_timeout(options_.timeout, changes::idle_pod_timeout);
        bool was_reset = false;
        Result<void> waited = run.wait_until("the pods are not Ready and in sync", watch, [&] {
            was_reset = has_another_count();
            if (was_reset) return std::string();
            const Result<Observation> seen = observe::roles_of_one(context_);
            if (!seen) return seen.error().message;
            for (const std::string& node : seen->state().names()) changes::record_sync(seen->state(), node, watch);
            return settled(seen->state());
        });
        if (!waited) {
            waited.error().hint = Hint::again();
            health::explain_failed_wait(context_, waited.error());
        }
        if (!waited || !was_reset) return waited;
        achieved_.clear();
        return fail(Error{ErrorCode::conflict, fmt::format("{} of {} was changed again", target_.field, target_.name()),
                          "a GitOps controller, an autoscaler or a person has set another number",
                          "change the number in its source", "NOT_SETTLED"});
    }

    bool has_another_count() {
        const kube::Question question = kube::get_question(target_.resource, change_.result().ns, target_.object);
        const Result<std::string> body = kube::ask(*context_.client(), question, Deadline::after(scale_request));
        const Json object = parse_json(body.value_or(""));
        const Json::json_pointer count(target_.path);
        return object.contains(count) && object.at(count) != options_.count;
    }

    Result<void> wait_until(changes::TaskRun& run, const std::string& what, Millis timeout,
                            const std::function<std::string(const Observation&)>& missing) {
        return run.wait_until(what, timeout, [&] {
            const Result<Observation> seen = observe::roles_of_one(context_);
            return seen ? missing(*seen) : seen.error().message;
        });
    }

    // Sentinels discover new processes but forget none, and a removed one counts as gone only after a delay.
    Result<void> wait_for_sentinels(changes::TaskRun& run) {
        const Deadline end = Deadline::after(options_.timeout.value_or(changes::idle_pod_timeout));
        for (;;) {
            Result<void> right = wait_until(run, "the Sentinels still report incorrect replica or Sentinel counts",
                                            sentinels_hear, counts_wrong);
            if (right || right.error().code == ErrorCode::interrupted || end.passed()) return right;
            sentinels::SentinelChangeOptions reset;
            reset.is_gone = [this](const std::string& host) { return leaves(model::first_dns_label(host)); };
            reset.parent = &run;
            changes::PartObserver of_reset(observer_);
            TRY_ASSIGN(const changes::Ended ended, sentinels::reset_sentinels(context_, reset, of_reset));
            if (ended->report.changed) TRY(observer_.part_ended(*ended));
        }
    }

    Context& context_;
    const ScaleOptions options_;
    changes::ChangeObserver& observer_;
    changes::Change change_;
    std::vector<std::string> achieved_;
    ScaleTarget target_;
    std::vector<std::string> of_switch_;  // checks of the switch that are overridden
    bool has_sentinels_ = false;
};

}  // namespace

Result<changes::Ended> scale(Context& context, ScaleOptions options, changes::ChangeObserver& observer) {
    return Scale(context, std::move(options), observer).run();
}

}  // namespace redisctl
