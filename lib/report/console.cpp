#include "report/console.h"

#include "base/text.h"
#include "output/ask.h"
#include "report/consent.h"
#include "report/plan_view.h"
#include "report/result_view.h"

namespace redisctl {

namespace {

constexpr const char* step_needs_terminal = "--step needs a terminal";

}  // namespace

Result<void> Console::planned(const changes::ShownPlan& plan) {
    return shows_plan ? show_plan(output_, plan, flags.dry_run) : Result<void>{};
}

Result<void> Console::ask(const std::string& instance, const changes::Consent& consent, const std::string& unseen_plan,
                          const std::string& question) {
    if (flags.step) TRY(output::can_ask(step_needs_terminal));
    if (!consent.warning.empty() || !flags.confirm.empty())
        return ask_for_name(instance, flags.confirm, unseen_plan + consent.warning);
    if (flags.yes || consent.is_implied) return {};
    TRY_ASSIGN(const bool yes, ask_yes_no(unseen_plan + question, Hint::again("--yes")));
    if (yes) return {};
    return fail(Error{ErrorCode::refused, "not confirmed", "nothing was changed", {}, "NOT_CONFIRMED"});
}

Result<void> Console::agree(const std::string& instance, const changes::Consent& consent) {
    return ask(instance, consent, "", "Continue?");
}

Result<void> Console::may_continue(const std::string& step) {
    if (!flags.step) return {};
    // The lock renews itself only while the loop runs.
    const auto run_loop = [this] { (void)context_.loop().pause(Deadline::after(Millis(20))); };
    TRY_ASSIGN(const bool yes, ask_yes_no(step + "\nContinue?", step_needs_terminal, run_loop));
    if (yes) return {};
    return fail(Error{ErrorCode::refused, "interrupted before this step: " + step.substr(0, step.find(": ")), "", "",
                      "NOT_CONFIRMED"});
}

void Console::step(const std::string& operation, int seq, const changes::StepReport& report, const std::string& what) {
    print_event(output_, operation, seq, report);
    const bool shows_progress = !prints_documents() || !output_.settings().err.tty;
    if (!what.empty() && shows_progress) output_.progress(what);
}

Result<void> Console::part_ended(const changes::OperationResult& part) {
    return print_result(output_, part);
}

Result<ExitCode> Console::ended(const Result<changes::Ended>& change) {
    TRY(change);
    if (!*change) return ExitCode::ok;
    const ExitCode exit = changes::exit_of((*change)->report);
    TRY(print_result(output_, **change));
    return exit;
}

Result<void> DocumentConsole::planned(const changes::ShownPlan& plan) {
    if (!plan_text_) return Console::planned(plan);
    return shows_plan && !prints_documents() ? output_.write(plan_text_()) : Result<void>{};
}

Result<void> DocumentConsole::agree(const std::string& instance, const changes::Consent& consent) {
    return ask(instance, consent, plan_text_ && prints_documents() ? plan_text_() : "", question_);
}

Result<changes::Ended> DocumentConsole::unless_refused(Result<changes::Ended> change) {
    if (!change || !*change) return change;
    const changes::Report& report = (*change)->report;
    if (report.outcome == changes::Outcome::refused) return fail(report.errors.front());
    for (const Error& warning : report.warnings) output_.note("warning: " + printable(warning.message));
    return change;
}

}  // namespace redisctl
