#include "report/plan_summary.h"

#include "base/text.h"
#include "model/system_traits.h"
#include "report/plan_view.h"
#include "report/sentences.h"
#include "rules/codes/named_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

namespace redisctl {

namespace {

std::string target_with_lag(const changes::Plan& plan) {
    const auto gap = std::ranges::find(plan.checks, "offset-gap", &changes::Check::name);
    if (gap == plan.checks.end() || gap->verdict == changes::Verdict::unknown) return plan.to;
    const char* state = gap->is_ok() && gap->value == human_bytes(0) ? "in sync, " : "";
    return fmt::format("{} ({}lag {})", plan.to, state, gap->value);
}

std::string plan_title(const changes::Plan& plan) {
    if (plan.command == "heal") return "Repair the replication of";
    if (!plan.is_switch()) return fmt::format("Plan for {} on", plan.command);
    return plan.mode == changes::Mode::emergency ? "Replace the failed master of" : "Switch the master of";
}

std::string plan_subject(const changes::ShownPlan& shown) {
    const changes::Plan& plan = shown.plan;
    if (!shown.about.empty()) return shown.about;
    // The notes of a heal name its master, with the reason.
    if (plan.to.empty() || plan.command == "heal") return {};
    if (!plan.from.empty()) return fmt::format("from {} to {}", plan.from, target_with_lag(plan));
    if (!plan.replica.empty()) return fmt::format("{} will replicate from {}", plan.replica, plan.to);
    return plan.to + " becomes the master";
}

// A line for each clause of Plan::expected_outage, without the mechanics.
std::string outage_sentences(const changes::Plan& plan) {
    std::string text;
    for (const std::string_view whole : split(plan.expected_outage, ';')) {
        std::string clause(trim(whole.substr(0, whole.find(", then "))));
        if (std::ranges::count(clause, '(') > std::ranges::count(clause, ')')) clause += ')';
        if (clause.starts_with("they resume")) continue;
        if (clause.ends_with("the first of them triggers"))
            clause = "new connections through Services can briefly get READONLY";
        if (!text.empty()) text += "\n";
        text += capitalized(clause) + ".";
    }
    return text;
}

std::string loss_sentence(const changes::Plan& plan) {
    // A change that keeps the master does not affect writes.
    if (!plan.master.empty()) return {};
    if (plan.loss_bound == 0) return "No acknowledged write will be lost.";
    if (plan.loss_bound) return fmt::format("WRITES WILL BE DISCARDED: {}.", plan.loss_reason);
    if (plan.mode == changes::Mode::emergency) return fmt::format("DATA LOSS POSSIBLE: {}.", plan.loss_reason);
    return {};
}

bool has_same_result(const changes::Check& a, const changes::Check& b) {
    return a.name == b.name && a.verdict == b.verdict && a.value == b.value && a.limit == b.limit;
}

// One sentence for all nodes on which the check has this result.
std::string check_sentence(const changes::Check& check, const changes::Plan& plan, bool is_brief) {
    std::vector<std::string> nodes;
    for (const changes::Check& other : plan.checks)
        if (!other.node.empty() && has_same_result(check, other)) nodes.push_back(other.node);
    std::string text = rules::problem_name(check.name);
    if (!nodes.empty()) text += " on " + name_list(nodes);
    text += ": " + check.value;
    if (!check.limit.empty() && !is_brief) text += fmt::format(" (expected: {})", check.limit);
    return text;
}

std::string check_count(const changes::Plan& plan) {
    const auto passed = std::ranges::count_if(plan.checks, &changes::Check::is_ok);
    const auto all = std::ssize(plan.checks);
    if (passed == 0) return {};
    if (passed < all) return fmt::format("{} of {} checks passed.\n", passed, all);
    return all == 1 ? "The check passed.\n" : fmt::format("All {} checks passed.\n", all);
}

}  // namespace

std::string plan_heading(const output::Output& output, const changes::ShownPlan& shown) {
    const changes::Plan& plan = shown.plan;
    const std::string title = plan_title(plan) + " " + place_text(plan.full_name(), plan.context);
    std::string text = screen_lines(output, "", title, output::Tone::strong);
    if (const std::string subject = plan_subject(shown); !subject.empty()) text += screen_lines(output, "  ", subject);
    if (!is_verbose(output)) return text;
    const std::string engine = plan.is_switch() ? ", engine " + plan.engine : "";
    return text + screen_lines(output, "  ", model::setup_title(plan.system) + engine);
}

std::string plan_impact(const output::Output& output, const changes::Plan& plan) {
    std::string text;
    const std::string outage = is_verbose(output) ? capitalized(plan.expected_outage) + "." : outage_sentences(plan);
    if (!plan.expected_outage.empty()) text += screen_lines(output, "", outage);
    const output::Tone tone = plan.loss_bound == 0 ? output::Tone::plain : output::Tone::bad;
    if (const std::string loss = loss_sentence(plan); !loss.empty()) text += screen_lines(output, "", loss, tone);
    return text;
}

std::string check_summary(const output::Output& output, const changes::Plan& plan, bool is_brief) {
    const bool is_refused = std::ranges::any_of(plan.checks, changes::refuses);
    std::string warnings;
    std::string failures;
    const auto add_once = [](std::string& text, const std::string& lines) {
        if (text.find(lines) == std::string::npos) text += lines;
    };
    for (const changes::Check& check : plan.checks) {
        if (check.is_ok()) continue;
        const std::string sentence = check_sentence(check, plan, is_brief);
        if (changes::refuses(check)) {
            add_once(failures, screen_lines(output, "failed: ", sentence, output::Tone::bad));
            continue;
        }
        const char* label = check.overridden ? "overridden: " : "warning: ";
        add_once(warnings, screen_lines(output, label, sentence, output::Tone::warn));
        if (!is_refused && !is_brief && !check.overridden && !check.hint.empty())
            add_once(warnings, screen_lines(output, "  hint: ", check.hint));
    }
    return check_count(plan) + warnings + failures;
}

std::string plan_question(const changes::Plan& plan) {
    return plan.is_switch() ? fmt::format("Promote {}?", printable(plan.to)) : "Continue?";
}

}  // namespace redisctl
