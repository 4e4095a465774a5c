#include "upgrade/retried_switch.h"

#include "base/interrupt.h"
#include "checks/check_names.h"
#include "failover/switching.h"
#include "runner/gitops_watch.h"

#include <fmt/core.h>

namespace redisctl {

namespace {

// With --step, the switch asks instead of its task, because only its own plan has the commands.
class AskingPartObserver final : public changes::PartObserver {
  public:
    explicit AskingPartObserver(changes::ChangeObserver& user) : PartObserver(user), user_(user) {}

    // Old and new pods differ until the rollout ends, so the remedies for that would only mislead.
    Result<void> planned(const changes::ShownPlan& shown) override {
        changes::Plan plan = shown.plan;
        for (changes::Check& check : plan.checks) {
            const bool is_difference =
                check.name == failover::check_names::users || check.name == failover::check_names::version;
            if (is_difference && check.verdict == changes::Verdict::warn) check.hint.clear();
        }
        return user_.planned({plan, shown.steps, shown.about, shown.baseline});
    }

    Result<void> may_continue(const changes::StepQuestion& question) override {
        answer = user_.may_continue(question);
        return answer;
    }

    Result<void> answer;

  private:
    changes::ChangeObserver& user_;
};

}  // namespace

Result<changes::Report> switch_with_retry(Context& context, failover::SwitchOptions options, bool watched,
                                          changes::TaskRun& parent, changes::ChangeObserver& observer) {
    constexpr Millis sentinels_hear_in{10'000};  // the interval of their INFO
    constexpr int switch_tries = 3;
    using enum changes::Outcome;
    options.planned_only = true;
    AskingPartObserver of_switch(observer);
    for (int tries = 1;; tries++) {
        TRY_ASSIGN(const changes::Ended ended, switch_master(context, "switchover", options, of_switch, &parent));
        if (!ended) return fail(ErrorCode::internal, "the failover was planned but not run");
        if (of_switch.answer || ended->report.changed) TRY(observer.part_ended(*ended));
        TRY(of_switch.answer);
        if (ended->report.committed) parent.mark_changed();
        for (const Error& error : ended->report.errors)
            if (error.reason == changes::gitops_reverted) return fail(error);
        const bool too_early = watched && (ended->report.outcome == rolled_back || ended->report.outcome == refused);
        if (!too_early || tries == switch_tries || interrupt::count() > 0) return ended->report;
        context.messages().note(
            fmt::format("the Sentinels may not have discovered the restarted node yet; retrying the failover in {} s",
                        sentinels_hear_in.count() / 1000));
        TRY(context.loop().pause(Deadline::after(sentinels_hear_in)));
    }
}

Error switch_failed(const std::string& from, const changes::Report& report) {
    return {ErrorCode::conflict, fmt::format("the failover from {} failed", from),
            report.errors.empty() ? std::string() : report.errors.front().message, "", "SWITCH"};
}

}  // namespace redisctl
