#include "base/text.h"
#include "commands/command.h"
#include "commands/status/overview.h"
#include "commands/status/status_screen.h"
#include "commands/status/status_tables.h"
#include "doctor/examine.h"
#include "health/acceptance.h"
#include "health/assessment.h"
#include "observe/roles.h"
#include "report/answer.h"
#include "report/fields.h"
#include "report/instance_fields.h"
#include "report/merged_report.h"
#include "report/node_columns.h"
#include "report/sentences.h"
#include "rules/causes.h"
#include "rules/codes/finding_codes.h"
#include "rules/disabled_commands.h"
#include "rules/findings.h"
#include "rules/protection.h"

#include <algorithm>

namespace redisctl {

namespace {

// The areas of docs/reference/findings.md that are about a system, with the worst that was found in each.
struct Area {
    std::string_view name;
    std::optional<Severity> worst;
    bool known = true;  // false: something there could not be looked at
    size_t count = 0;

    std::string_view verdict() const {
        if (worst && (known || *worst != Severity::info)) return severity_name(*worst);
        return known ? "ok" : "unknown";
    }
};

bool applies_to(const InstanceState& state, rules::FindingScope scope) {
    using enum rules::FindingScope;
    switch (scope) {
        case instance:
            return true;
        case sentinels:
            return !state.sentinels.empty();
        case services:
            return !state.services_known || !state.routes.empty();
        case kubernetes_operator:
            return state.traits().has_operator();
        case command:
            return false;
    }
    return false;
}

bool was_read(const InstanceState& state, rules::FindingScope scope) {
    if (state.nodes.empty() || std::ranges::any_of(state.nodes, &NodeState::error)) return false;
    if (scope == rules::FindingScope::services) return state.services_known;
    if (scope != rules::FindingScope::sentinels) return true;
    return std::ranges::all_of(state.sentinels, [](const SentinelState& sentinel) {
        return sentinel.view && (!sentinel.master || sentinel.master->memory);
    });
}

std::vector<Area> areas_of(const InstanceState& state) {
    std::vector<Area> areas;
    for (const rules::FindingCode& code : rules::finding_codes()) {
        const bool is_listed = !areas.empty() && areas.back().name == code.about;
        if (!is_listed && applies_to(state, code.scope)) areas.push_back({code.about, {}, was_read(state, code.scope)});
    }
    for (const Finding& finding : state.findings) {
        const rules::FindingCode* code = rules::find_code(finding.code);
        for (Area& area : areas) {
            if (code == nullptr || area.name != code->about) continue;
            area.worst = std::max(area.worst.value_or(Severity::info), finding.severity);
            area.count++;
        }
    }
    return areas;
}

output::Cell verdict_cell(const Area& area) {
    using output::Tone;
    const std::string word(area.verdict());
    if (area.worst == Severity::critical) return {word, Tone::bad};
    return {word, area.worst == Severity::warning || word == "unknown" ? Tone::warn : Tone::good};
}

void area_fields(Fields& out, const Area& area) {
    out.add("area", area.name, "a heading in docs/reference/findings.md").column("AREA");
    out.one_of("verdict", area.verdict(), {"ok", "info", "warning", "critical", "unknown"})
        .column("VERDICT", verdict_cell(area));
    out.add("findings", area.count).extra_column({"FINDINGS"}, area.count);
}

void doctor_fields(Fields& out, const InstanceState& state, const std::vector<Area>& areas) {
    out.instance(state.name, state.ns);
    out.add("system", state.system);
    out.one_of("health", model::health_name(state.health), {"healthy", "degraded", "critical", "unknown"});
    out.object("protection", protection_fields, rules::protection_of(state));
    out.list("areas", area_fields, areas);
}

void add_item(output::Document& document, const Overview& all, size_t index, std::string_view context) {
    const InstanceState& state = all.seen.instances[index];
    const std::vector<Area> areas = areas_of(state);
    Json item = fields_of(doctor_fields, state, areas).json;
    if (index < all.systems.size()) item["namedSystem"] = all.systems[index];
    document.add_verdict(verdict_line(state, context));
    document.add_item(std::move(item));
    document.add_table(tabulate(heading(state), area_fields, areas));
    document.add_name(all.names[index]);
}

// A note that something could not be read qualifies the verdict, so it is always shown. So are an accepted finding,
// recent trouble, work that the user has yet to finish, and protection that is missing.
bool is_minor_note(const Finding& finding) {
    if (finding.severity != Severity::info || rules::is_accepted(finding)) return false;
    if (finding.code == "FAILOVER_NOT_PERMANENT" || finding.code == "GUARD_STOPPED") return false;
    return !finding.code.ends_with("_UNKNOWN") && !finding.code.ends_with("_UNFINISHED") && finding.evidence.empty();
}

// "1 warning, 4 notes (shown with -v)"
std::string finding_totals(const std::vector<Finding>& findings) {
    const auto critical = std::ranges::count(findings, Severity::critical, &Finding::severity);
    const auto warnings = std::ranges::count(findings, Severity::warning, &Finding::severity);
    const auto notes = std::ranges::count_if(findings, is_minor_note);
    std::vector<std::string> parts;
    if (critical > 0) parts.push_back(counted(critical, "critical problem"));
    if (warnings > 0) parts.push_back(counted(warnings, "warning"));
    if (parts.empty()) parts.emplace_back("No problems found");
    if (notes > 0) parts.push_back(counted(notes, "note") + " (shown with -v)");
    return some_of(parts);
}

std::string doctor_screen(Context& context, const InstanceState& state, std::vector<Finding> findings) {
    std::erase_if(findings, [&](const Finding& finding) {
        return !finding.instance.empty() && finding.instance != state.full_name();
    });
    std::string totals = finding_totals(findings);
    const bool has_unknown_script = std::ranges::count(findings, "START_SCRIPT_UNKNOWN", &Finding::code) > 0;
    if (has_unknown_script || !std::ranges::all_of(areas_of(state), &Area::known))
        totals += "; not everything could be checked";
    std::erase_if(findings, is_minor_note);
    return verdict_text(context.output(), state, context.kube_context(), findings) +
           protection_line(context.output(), state) + screen_lines(context.output(), "", totals + ".");
}

Result<void> print_doctor_screens(Context& context, const Observation& seen, const output::Document& document) {
    std::string screens;
    for (const InstanceState& state : seen.instances) {
        if (!screens.empty()) screens += "\n";
        screens += doctor_screen(context, state, document.summary());
    }
    return print_screen(context.output(), screens, most_urgent(seen.instances), context.kube_context(), document);
}

Result<Observation> examine_for_doctor(Context& context) {
    TRY_ASSIGN(Observation seen, examine(context, health::Depth::trends));
    for (InstanceState& state : seen.instances) rules::replace_impossible_hints(state);
    health::accept_findings(seen);
    return seen;
}

std::vector<Finding> without_minor_notes(const InstanceState& state) {
    std::vector<Finding> findings = rules::summarize_findings(state);
    std::erase_if(findings, is_minor_note);
    return findings;
}

Result<ExitCode> run_doctor(Context& context) {
    TRY_ASSIGN(const Overview all, read_overview(context, examine_for_doctor));
    const Observation& seen = all.seen;
    if (wants_one_table(context)) {
        output::Document summary = all.document("Doctor", context, without_minor_notes);
        summary.add_table(overview_table(seen.instances, all.systems));
        return print_overview(context, summary, all);
    }
    output::Document document = all.document("Doctor", context);
    if (wants_brief_screen(context.output()) && !seen.instances.empty()) {
        TRY(print_doctor_screens(context, seen, document));
        return judged(count_answers(seen), document.findings(), context.globals());
    }
    for (size_t i = 0; i < seen.instances.size(); i++) add_item(document, all, i, context.kube_context());
    return print_overview(context, document, all);
}

}  // namespace

void bind_doctor(Spec& spec) {
    spec.description =
        "Runs the checks of status, and also looks for risks: settings that differ, missing persistence, and anything "
        "that would make a failover fail.\n"
        "It changes nothing. Run it after an installation and before planned maintenance. explain describes each "
        "finding.";
    spec.examples = {"redisctl doctor", "redisctl doctor --instance redis --fail-on warning",
                     "redisctl doctor --host db1:6379"};
    spec.documents = {{"Doctor", {schema_of<doctor_fields>}}};
    spec.run = run_doctor;
}

}  // namespace redisctl
