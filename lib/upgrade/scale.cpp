#include "upgrade/scale.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "changes/exclusive.h"
#include "failover/access_needed.h"
#include "failover/pre_checks.h"
#include "health/one_instance.h"
#include "kube/changes.h"
#include "operations/journal.h"
#include "repair/change_sentinels.h"
#include "upgrade/patient_switch.h"
#include "upgrade/scale_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

namespace redisctl {

namespace {

using failover::Check;
using failover::Facts;
using failover::Outcome;
using topology::Picture;

constexpr Millis scale_request{10'000}, scale_lock_kept{10'000}, scale_looks_in{500}, sentinels_hear{10'000};

class Scale {
  public:
    Scale(Context& context, ScaleOptions options, ChangeObserver& observer)
        : context_(context),
          options_(std::move(options)),
          observer_(observer),
          id_(failover::new_operation()),
          steps_(observer, id_, result_.report.steps) {
        result_.command = options_.what == Scaled::replicas ? "scale replicas" : "scale sentinels";
    }

    Result<Ended> run() {
        if (context_.globals().without_kubernetes())
            return fail(ErrorCode::not_found, fmt::format("{} works only in Kubernetes", result_.command),
                        "you used --host or --sentinel", "on plain hosts start the server with replicaof HOST PORT");
        for (const std::string& name : options_.overrides)
            if (name != operator_check) of_switch_.push_back(name);
        // A slip of the pen is not to be found out in the middle.
        std::vector<Check> none;
        TRY(failover::apply_overrides(none, of_switch_));
        context_.begin_operation(id_);
        TRY_ASSIGN(OneInstance one, one_instance(context_));
        failover::SwitchOptions of_switch;
        of_switch.overrides = of_switch_;
        TRY(survey(context_, one, "redisctl:" + id_, failover::access_for(of_switch)));
        result_.instance = one.facts.picture.name;
        result_.ns = one.facts.picture.ns;
        const Result<ScaleTarget> target = find_scale_target(*context_.client(), one.facts, options_.what);
        if (!target && target.error().code != ErrorCode::refused) return fail(target.error());
        if (!target) return end_early(result_, target.error());
        target_ = *target;
        has_sentinels_ = !one.facts.picture.sentinels.empty();
        if (target_.count == options_.count && settled(one.facts.picture).empty())
            return end_early(result_, std::nullopt);
        const failover::Plan plan = plan_for(one.facts);
        Proposal proposal{result_.command};
        proposal.only_plan = options_.only_plan;
        const std::string about = fmt::format("{} -> {} pods", target_.count, options_.count);
        TRY_ASSIGN(const Agreement agreed, agree_on(context_, {plan, listed(plan), about}, proposal, observer_));
        if (agreed.refused) return end_early(result_, agreed.refused);
        if (!agreed.given) return Ended();
        result_.operation = id_;
        result_.lost_bytes = 0;
        const interrupt::Patience patience(2);
        if (const Result<void> done = all_steps(one.facts, plan); !done) result_.report.errors.push_back(done.error());
        result_.report.outcome = result_.report.errors.empty() ? Outcome::done
                                 : result_.report.changed      ? Outcome::incomplete
                                                               : Outcome::refused;
        result_.report.committed = result_.report.changed;
        if (!result_.report.errors.empty() && result_.report.errors.front().hint.empty())
            result_.report.errors.front().hint = context_.line_with({});
        if (auto journal = failover::Journal::create(context_.environment(), id_, plan)) {
            (void)journal->end({{"outcome", failover::outcome_name(result_.report.outcome)}});
            result_.journal = journal->path();
        }
        return result_;
    }

  private:
    failover::Plan plan_for(const Facts& facts) const {
        failover::Plan plan = head_of(context_, facts.picture, result_.command);
        plan.master = facts.picture.master;
        plan.checks = scale_checks(facts, target_, options_);
        plan.notes = target_.notes;
        return plan;
    }

    // Pods of the highest ordinals go first.
    bool leaves(const std::string& node) const {
        const std::string prefix = target_.pods + "-";
        if (options_.what != Scaled::replicas || !node.starts_with(prefix)) return false;
        const std::optional<int64_t> ordinal = parse_int(node.substr(prefix.size()));
        return ordinal && *ordinal >= options_.count;
    }

    std::vector<ListedStep> listed(const failover::Plan& plan) const {
        std::vector<ListedStep> steps;
        if (leaves(plan.master))
            steps.push_back({"switch",
                             fmt::format("Switch from {}, whose pod goes, to a replica that stays.", plan.master),
                             {"redisctl switchover, under the same lock"},
                             false,
                             plan.master});
        steps.push_back(
            {"scale",
             fmt::format("Set {} of {} to {}.", target_.field, target_.name(), options_.count),
             {fmt::format("kubectl patch {} --type=json -p '[{{\"op\":\"replace\",\"path\":\"{}\",\"value\":{}}}]'",
                          target_.name(), target_.path, options_.count)}});
        steps.push_back({"settle", "Wait until all pods are there and in sync.", {}});
        if (has_sentinels_)
            steps.push_back({"sentinels",
                             "Wait until every Sentinel counts right; those that remember a pod that is gone are "
                             "reset, one at a time.",
                             {"redisctl sentinel reset"}});
        return steps;
    }

    Result<void> all_steps(const Facts& facts, const failover::Plan& plan) {
        {
            TRY_ASSIGN(Exclusive lock, Exclusive::take(context_, facts.instance, plan, id_));
            if (leaves(plan.master)) TRY(switch_away(facts, plan.master, lock));
            TRY(steps_.run("scale", "", [&] { return patch(); }));
            TRY(steps_.run("settle", "", [&] {
                return wait_until(
                    "the pods are not in sync", [&](const Picture& picture) { return settled(picture); }, &lock);
            }));
        }
        if (!has_sentinels_) return {};
        return steps_.run("sentinels", "", [&] { return wait_for_sentinels(); });
    }

    Result<void> switch_away(const Facts& facts, const std::string& master, Exclusive& lock) {
        failover::SwitchOptions options;
        options.from = master;
        options.planned_only = true;
        options.overrides = of_switch_;
        for (const std::string& node : facts.names())
            if (leaves(node) && node != master) options.avoid.push_back(node);
        TRY_ASSIGN(const OperationResult made,
                   switch_patiently(context_, options, has_sentinels_, id_, lock, observer_));
        if (made.report.outcome == Outcome::done || made.report.outcome == Outcome::noop) return {};
        return fail(Error{ErrorCode::conflict, fmt::format("the switch away from {} failed", master),
                          made.report.errors.empty() ? std::string() : made.report.errors.front().message, "",
                          "SWITCH"});
    }

    Result<void> patch() {
        if (target_.count == options_.count) return {};
        const auto patched = kube::guarded_patch(*context_.client(), target_.resource, result_.ns, target_.object,
                                                 {{"test", target_.path, std::to_string(target_.count)},
                                                  {"replace", target_.path, std::to_string(options_.count)}},
                                                 Deadline::after(scale_request));
        if (!patched) return fail(patched.error());
        result_.report.changed = true;
        result_.achieved.push_back(
            fmt::format("{} has {} {} (previously {})", target_.name(), options_.count, target_.field, target_.count));
        return {};
    }

    // What is missing; empty: nothing.
    std::string settled(const Picture& picture) const {
        if (picture.master.empty()) return "it is unclear which node is the master";
        const auto pods = [&](const auto& nodes) {
            return std::ranges::count_if(nodes,
                                         [&](const auto& node) { return node.pod.starts_with(target_.pods + "-"); });
        };
        const auto there = options_.what == Scaled::replicas ? pods(picture.nodes) : pods(picture.sentinels);
        if (there != options_.count) return fmt::format("{} of {} pods are there", there, options_.count);
        for (const topology::NodePicture& node : picture.nodes)
            if (!node.view ||
                (node.name != picture.master && (node.master_node != picture.master || node.view->link_up != true)))
                return fmt::format("{} is not in sync with {}", node.name, picture.master);
        return {};
    }

    static std::string counts_wrong(const Picture& picture) {
        const auto replicas = static_cast<int64_t>(picture.nodes.size()) - 1,
                   others = static_cast<int64_t>(picture.sentinels.size()) - 1;
        for (const topology::SentinelPicture& sentinel : picture.sentinels) {
            if (!sentinel.master) return fmt::format("{} does not watch the master", sentinel.name);
            const redis::SentinelMaster& master = *sentinel.master;
            if (master.known_replicas != replicas || master.known_sentinels != others)
                return fmt::format("{} knows {} replicas and {} other Sentinels, and there are {} and {}",
                                   sentinel.name, master.known_replicas.value_or(0), master.known_sentinels.value_or(0),
                                   replicas, others);
        }
        return {};
    }

    // `missing` is told what is seen; a sentence `what` is true until it says nothing any more.
    Result<void> wait_until(const std::string& what, const std::function<std::string(const Picture&)>& missing,
                            Exclusive* lock, Millis patience = Millis(0)) {
        const Deadline end = Deadline::after(patience > Millis(0) ? patience : options_.patience);
        for (;;) {
            if (interrupt::wanted()) return fail(ErrorCode::interrupted, "interrupted: " + what);
            if (lock != nullptr) TRY(lock->keep(scale_lock_kept));
            const Result<Look> seen = look_at_one(context_, "a change needs exactly one");
            const std::string lack = seen ? missing(seen->pictures.front()) : seen.error().message;
            if (lack.empty()) return {};
            if (end.passed()) return fail(Error{ErrorCode::timeout, what, lack, "", "NOT_SETTLED"});
            context_.messages().progress(lack);
            TRY(context_.loop().pause(Deadline::after(scale_looks_in)));
        }
    }

    // They find what is new by themselves, and forget nothing: what is gone counts as gone after a while.
    Result<void> wait_for_sentinels() {
        const Deadline end = Deadline::after(options_.patience);
        for (;;) {
            Result<void> right = wait_until("the Sentinels do not count right", counts_wrong, nullptr, sentinels_hear);
            if (right || right.error().code == ErrorCode::interrupted || end.passed()) return right;
            SentinelChangeOptions reset;
            reset.is_gone = [this](const std::string& host) { return leaves(host.substr(0, host.find('.'))); };
            PartObserver of_reset(observer_);
            TRY_ASSIGN(const Ended ended, reset_sentinels(context_, reset, of_reset));
            if (ended->report.changed) TRY(observer_.part_ended(*ended));
        }
    }

    Context& context_;
    const ScaleOptions options_;
    ChangeObserver& observer_;
    const std::string id_;
    OperationResult result_;
    ToldSteps steps_;
    ScaleTarget target_;
    std::vector<std::string> of_switch_;  // checks of the switch that are overridden
    bool has_sentinels_ = false;
};

}  // namespace

Result<Ended> scale(Context& context, ScaleOptions options, ChangeObserver& observer) {
    return Scale(context, std::move(options), observer).run();
}

}  // namespace redisctl
