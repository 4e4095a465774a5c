#include "report/plan_view.h"

#include "base/json_values.h"
#include "base/text.h"
#include "output/document.h"
#include "report/result_view.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <optional>
#include <utility>

namespace redisctl {

namespace {

using changes::Check;
using changes::Plan;
using changes::Step;
using changes::Verdict;
using output::Table;
using output::Tone;

enum class PlanDetail { summary, everything };

Tone tone_of(Verdict verdict) {
    switch (verdict) {
        case Verdict::ok:
            return Tone::good;
        case Verdict::warn:
            return Tone::warn;
        default:
            return Tone::bad;
    }
}

std::string plan_heading(const changes::ShownPlan& shown) {
    const Plan& plan = shown.plan;
    std::string text =
        fmt::format("{} of {} ({})", plan.command, place_text(plan.full_name(), plan.context), plan.system);
    if (!shown.about.empty()) return text + ": " + shown.about;
    if (!plan.from.empty())
        text += fmt::format(": {} -> {}", plan.from, plan.to);
    else if (!plan.replica.empty())
        text += fmt::format(": {} follows {}", plan.replica, plan.to);
    else if (!plan.to.empty())
        text += fmt::format(": {} becomes the master", plan.to);
    if (!plan.engine.empty()) text += fmt::format(", engine {}", plan.engine);
    if (!plan.expected_outage.empty()) text += "\n" + plan.expected_outage;
    // A change of Sentinels has nothing to do with writes.
    if (!plan.master.empty()) return text;
    if (plan.loss_bound == 0)
        text += "\nno acknowledged write is lost";
    else if (plan.loss_bound)
        text +=
            fmt::format("\nat most {} bytes of acknowledged writes are lost: {}", *plan.loss_bound, plan.loss_reason);
    else if (plan.mode == changes::Mode::emergency)
        text += fmt::format("\nDATA LOSS POSSIBLE: {}", plan.loss_reason);
    return text;
}

Table candidate_table(const Plan& plan) {
    Table table{"", {{"CANDIDATE"}, output::numbers("POINTS"), {"WHY"}}, {}};
    for (const changes::Score& score : plan.candidates)
        table.rows.push_back({{score.node, score.node == plan.to ? Tone::strong : Tone::plain},
                              score.eligible ? std::to_string(score.points) : std::string(),
                              score.eligible ? score.why : fmt::format("no: {}", fmt::join(score.reasons, "; "))});
    return table;
}

// For a change that writes keys: the current and the incoming key counts.
std::optional<Table> keys_table(const Json& baseline) {
    const auto databases = baseline.find("databases");
    if (databases == baseline.end()) return std::nullopt;
    Table table{"", {{"DB"}, output::numbers("NOW"), output::numbers("IN-FILE"), output::numbers("EXPIRED")}, {}};
    for (const auto& [name, keys] : databases->items())
        table.rows.push_back({name, integer_at(keys, "now"), integer_at(keys, "inFile"), integer_at(keys, "expired")});
    return table;
}

std::string text_of_listed(std::span<const changes::Task> steps, PlanDetail detail) {
    std::string text;
    int number = 0;
    for (const changes::Task& step : steps) {
        text += fmt::format("{:>3}. {}: {}\n", ++number, step.id, step.why);
        if (detail == PlanDetail::summary) continue;
        for (const std::string& line : step.lines) text += fmt::format("       do    {}\n", printable(line));
    }
    return text;
}

std::string text_of_steps(const Plan& plan, PlanDetail detail) {
    std::string text;
    int number = 0;
    std::string commit;
    for (const Step& step : plan.steps) {
        text += fmt::format("{:>3}. {}: {}\n", ++number, step.id, step.why);
        if (step.commits) commit = step.id;
        if (detail == PlanDetail::summary) continue;
        for (const auto& condition : step.before)
            text += fmt::format("       if    {}\n", changes::sentence_of(condition));
        for (const std::string& line : changes::lines_of(step.action)) text += fmt::format("       do    {}\n", line);
        for (const auto& condition : step.after)
            text += fmt::format("       until {}\n", changes::sentence_of(condition));
        for (const auto& action : step.undo)
            for (const std::string& line : changes::lines_of(action)) text += fmt::format("       undo  {}\n", line);
    }
    if (!commit.empty() && !plan.master.empty())
        text += fmt::format("step {} and later steps cannot be undone: state discarded by a {} cannot be restored\n",
                            commit, plan.command.starts_with("password") ? "server" : "Sentinel");
    else if (!commit.empty())
        text += fmt::format(
            "a failure up to and including step {} is rolled back; after that step, reverting requires another "
            "failover\n",
            commit);
    return text;
}

std::string hints_of_checks(const Plan& plan, const output::Terminal& terminal) {
    std::string text;
    for (const Check& check : plan.checks) {
        std::string hint = check.verdict == Verdict::ok ? "" : check.hint;
        if (changes::refuses(check) && check.overridable)
            hint += (hint.empty() ? "" : "\n") + Hint::again("--override", check.name);
        if (hint.empty()) continue;
        std::string before = fmt::format("  {}: ", check.name);
        for (const std::string_view line : split(hint, '\n')) {
            text += before + output::paragraph(printable(line), output::Tone::plain, terminal, before.size());
            before.assign(before.size(), ' ');
        }
    }
    return text;
}

Result<void> print_table(output::Output& output, Table table) {
    output::Document document("Plan", "");
    document.add_table(std::move(table));
    TRY(output.write("\n"));
    return output.print(document);
}

Result<void> print_plan(output::Output& output, const changes::ShownPlan& shown, PlanDetail detail) {
    const Plan& plan = shown.plan;
    TRY(output.write(plan_heading(shown) + "\n"));
    if (std::optional<Table> keys = keys_table(shown.baseline)) TRY(print_table(output, std::move(*keys)));
    TRY(show_checks(output, plan));
    if (detail == PlanDetail::everything && !plan.candidates.empty()) TRY(print_table(output, candidate_table(plan)));
    std::string text = "\n";
    text += shown.steps.empty() ? text_of_steps(plan, detail) : text_of_listed(shown.steps, detail);
    for (const std::string& note : plan.notes) text += fmt::format("note: {}\n", note);
    return output.write(text);
}

}  // namespace

std::string place_text(const std::string& full_name, const std::string& kube_context) {
    const std::string name = printable(full_name);
    return kube_context.empty() ? name : fmt::format("{} in context {}", name, printable(kube_context));
}

Result<void> show_checks(output::Output& output, const Plan& plan) {
    if (plan.checks.empty()) return {};
    const bool all = output.settings().format == output::Format::wide;
    Table table{"", {{"CHECK"}, {"VERDICT"}, {"NODE"}, {"VALUE"}, {"LIMIT"}}, {}};
    size_t good = 0;
    for (const Check& check : plan.checks) {
        good += check.verdict == Verdict::ok;
        if (!all && check.verdict == Verdict::ok) continue;
        std::string verdict(changes::verdict_name(check.verdict));
        if (check.overridden) verdict += " (overridden)";
        table.rows.push_back({check.name, {verdict, tone_of(check.verdict)}, check.node, check.value, check.limit});
    }
    TRY(output.write(good == plan.checks.size() ? fmt::format("\n{} checks ok\n", good)
                                                : fmt::format("\n{} of {} checks ok\n", good, plan.checks.size())));
    if (table.rows.empty()) return {};
    output::Document document("Plan", "");
    document.add_table(std::move(table));
    TRY(output.print(document));
    return output.write(hints_of_checks(plan, output.settings().out));
}

Result<void> show_plan(output::Output& output, const changes::ShownPlan& plan, bool only_plan) {
    const output::Format format = output.settings().format;
    if (output::is_document(format))
        return only_plan ? print_document(output, changes::plan_document(plan)) : Result<void>{};
    if (format == output::Format::name) return {};
    return print_plan(output, plan, only_plan ? PlanDetail::everything : PlanDetail::summary);
}

}  // namespace redisctl
