#include "report/plan_view.h"

#include "base/json_values.h"
#include "base/text.h"
#include "output/document.h"
#include "output/wrapping.h"
#include "report/result_view.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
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
    Table table{"",
                {{"DB"},
                 output::numbers("NOW"),
                 output::numbers("IN-FILE"),
                 output::numbers("EXPIRED"),
                 output::numbers("SKIPPED"),
                 output::numbers("TO-RESTORE")},
                {}};
    for (const auto& [name, keys] : databases->items())
        table.rows.push_back({name, integer_at(keys, "now"), integer_at(keys, "inFile"), integer_at(keys, "expired"),
                              integer_at(keys, "skipped"), integer_at(keys, "toRestore")});
    return table;
}

std::string plan_lines(std::string_view label, std::string_view text, const output::Terminal& terminal) {
    return output::labelled_lines(label, text, Tone::plain, terminal);
}

std::string numbered(int number, std::string_view id, std::string_view text, const output::Terminal& terminal) {
    return plan_lines(fmt::format("{:>3}. ", number), fmt::format("{}: {}", id, text), terminal);
}

std::string text_of_listed(std::span<const changes::Task> steps, PlanDetail detail, const output::Terminal& terminal) {
    std::string text;
    int number = 0;
    for (const changes::Task& step : steps) {
        text += numbered(++number, step.id, step.why, terminal);
        if (detail == PlanDetail::summary) continue;
        for (const std::string& line : step.lines) text += plan_lines("       do    ", printable(line), terminal);
    }
    return text;
}

std::string text_of_steps(const Plan& plan, PlanDetail detail, const output::Terminal& terminal) {
    std::string text;
    int number = 0;
    for (const Step& step : plan.steps) {
        text += numbered(++number, step.id, step.why, terminal);
        if (detail == PlanDetail::summary) continue;
        for (const auto& condition : step.before)
            text += plan_lines("       if    ", changes::sentence_of(condition), terminal);
        for (const std::string& line : changes::lines_of(step.action))
            text += plan_lines("       do    ", line, terminal);
        for (const auto& condition : step.after)
            text += plan_lines("       until ", changes::sentence_of(condition), terminal);
        for (const auto& action : step.undo)
            for (const std::string& line : changes::lines_of(action))
                text += plan_lines("       undo  ", line, terminal);
    }
    return text;
}

// A switch has too many steps for a screen, so their IDs are grouped around the point of no return.
std::string text_of_phases(const Plan& plan, const output::Terminal& terminal) {
    enum Phase : size_t { prepare, change_master, redirect, verify };
    constexpr std::array names{"prepare", "switch", "redirect", "verify"};
    std::array<std::vector<std::string_view>, names.size()> ids;
    Phase phase = prepare;
    for (const Step& step : plan.steps) {
        if (phase == prepare && (step.opens_window || step.commits)) phase = change_master;
        const bool only_checks = std::holds_alternative<changes::Wait>(step.action) || step.id.starts_with("write");
        ids.at(phase == redirect && only_checks ? verify : phase).push_back(step.id);
        if (step.commits) phase = redirect;
    }
    std::string text;
    int number = 0;
    for (size_t i = 0; i < names.size(); i++)
        if (!ids.at(i).empty())
            text += numbered(++number, names.at(i), fmt::to_string(fmt::join(ids.at(i), ", ")), terminal);
    return text;
}

std::string point_of_no_return(const Plan& plan, bool is_brief) {
    std::string commit;
    for (const Step& step : plan.steps)
        if (step.commits) commit = step.id;
    if (commit.empty()) return {};
    if (is_brief) return fmt::format("a failure up to {} is rolled back; -v shows all checks and commands", commit);
    if (!plan.master.empty())
        return fmt::format("step {} and later steps cannot be undone: state discarded by a {} cannot be restored",
                           commit, plan.command.starts_with("sentinel") ? "Sentinel" : "server");
    return fmt::format(
        "a failure up to and including step {} is rolled back; after that step, reverting requires another failover",
        commit);
}

std::string hints_of_checks(const Plan& plan, const output::Terminal& terminal) {
    std::string text;
    for (const Check& check : plan.checks) {
        std::string hint = check.verdict == Verdict::ok ? "" : check.hint;
        if (changes::refuses(check) && check.overridable)
            hint += (hint.empty() ? "" : "\n") + Hint::again("--override", check.name);
        if (!hint.empty()) text += plan_lines(fmt::format("  {}: ", check.name), hint, terminal);
    }
    return text;
}

// Five columns of sentences do not fit a narrow terminal, where the table would take six lines for each check.
std::string check_lines(const Table& table, const output::Terminal& terminal) {
    enum Field : size_t { name, verdict, node, value, limit };
    std::string text;
    for (const std::vector<output::Cell>& row : table.rows) {
        const std::string where = row[node].text.empty() ? "" : " on " + row[node].text;
        const std::string wanted = row[limit].text.empty() ? "" : fmt::format(" (wanted: {})", row[limit].text);
        const std::string line = fmt::format("{}{}: {}{}", row[name].text, where, row[value].text, wanted);
        text += output::labelled_lines(fmt::format("{:<5} ", row[verdict].text), line, row[verdict].tone, terminal);
    }
    return text;
}

bool is_verbose(const output::Output& output) {
    return output.settings().verbosity == output::Verbosity::verbose;
}

Result<void> print_table(output::Output& output, Table table) {
    output::Document document("Plan", "");
    document.add_table(std::move(table));
    TRY(output.write("\n"));
    return output.print(document);
}

Result<void> print_plan(output::Output& output, const changes::ShownPlan& shown, bool only_plan) {
    const Plan& plan = shown.plan;
    const output::Terminal& terminal = output.settings().out;
    const bool is_brief = !plan.engine.empty() && shown.steps.empty() && !is_verbose(output);
    // The commands of a plan that can never run would push the reason off the screen, and might be run by hand.
    const auto is_final = [](const Check& check) { return changes::refuses(check) && !check.overridable; };
    const bool can_run = std::ranges::none_of(plan.checks, is_final);
    const bool shows_commands = is_verbose(output) || (only_plan && !is_brief && can_run);
    const PlanDetail detail = shows_commands ? PlanDetail::everything : PlanDetail::summary;
    TRY(output.write(plan_lines("", plan_heading(shown), terminal)));
    if (std::optional<Table> keys = keys_table(shown.baseline)) TRY(print_table(output, std::move(*keys)));
    TRY(show_checks(output, plan));
    // Without a chosen master, the user chooses one from this table.
    const bool shows_candidates = shows_commands || plan.to.empty();
    if (shows_candidates && !plan.candidates.empty()) TRY(print_table(output, candidate_table(plan)));
    std::string text = "\n";
    if (!shown.steps.empty()) {
        text += text_of_listed(shown.steps, detail, terminal);
    } else {
        text += is_brief ? text_of_phases(plan, terminal) : text_of_steps(plan, detail, terminal);
        if (const std::string limit = point_of_no_return(plan, is_brief); !limit.empty())
            text += plan_lines("", limit, terminal);
    }
    for (const std::string& note : plan.notes) text += plan_lines("note: ", note, terminal);
    return output.write(text);
}

}  // namespace

std::string place_text(const std::string& full_name, const std::string& kube_context) {
    const std::string name = printable(full_name);
    return kube_context.empty() ? name : fmt::format("{} in context {}", name, printable(kube_context));
}

Result<void> show_checks(output::Output& output, const Plan& plan) {
    if (plan.checks.empty()) return {};
    const bool all = output.settings().format == output::Format::wide || is_verbose(output);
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
    constexpr size_t table_columns = 120;
    const output::Terminal& terminal = output.settings().out;
    if (terminal.tty && terminal.columns > 0 && terminal.columns < table_columns &&
        output.settings().format != output::Format::wide) {
        TRY(output.write(check_lines(table, terminal)));
    } else {
        output::Document document("Plan", "");
        document.add_table(std::move(table));
        TRY(output.print(document));
    }
    return output.write(hints_of_checks(plan, terminal));
}

Result<void> show_plan(output::Output& output, const changes::ShownPlan& plan, bool only_plan) {
    const output::Format format = output.settings().format;
    if (output::is_document(format))
        return only_plan ? print_document(output, changes::plan_document(plan)) : Result<void>{};
    if (format == output::Format::name) return {};
    return print_plan(output, plan, only_plan);
}

}  // namespace redisctl
