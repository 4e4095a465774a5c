#include "report/answer.h"

#include "output/output.h"
#include "rules/causes.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl {

namespace {

void add_process_errors(output::Document& document, const InstanceState& state) {
    add_node_errors(document, state);
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.error()) document.add_error({state.full_name(), sentinel.name, *sentinel.error()});
}

}  // namespace

void add_node_errors(output::Document& document, const InstanceState& state) {
    for (const NodeState& node : state.nodes)
        if (node.error()) document.add_error({state.full_name(), node.name, *node.error()});
}

output::Document begin_document(std::string_view kind, const Context& context, const Observation& observation) {
    return begin_document(kind, context, observation, rules::summarize_findings);
}

output::Document begin_document(std::string_view kind, const Context& context, const Observation& observation,
                                SummarizeFindings summarize) {
    output::Document document(kind, context.kube_context());
    if (observation.instances.size() > 1) document.name_instances();
    for (const InstanceState& state : observation.instances) {
        add_process_errors(document, state);
        document.add_findings(state.findings, summarize(state));
    }
    if (observation.instances.size() > 1) document.sort_summary();
    if (count_answers(observation).yes > 0) document.tell_errors_once();
    if (observation.found.services_error)
        document.add_finding({"SERVICES_UNKNOWN", Severity::warning, "", "",
                              fmt::format("cannot read the Services: {}", observation.found.services_error->message),
                              observation.found.services_error->hint});
    return document;
}

nlohmann::ordered_json error_or_null(const std::optional<Error>& error, const std::string& node) {
    return error ? output::to_json(output::ErrorItem{"", node, *error}) : nlohmann::ordered_json(nullptr);
}

void Answered::count(const std::optional<Error>& error) {
    (error ? no : yes)++;
    if (!error) return;
    denied += error->code == ErrorCode::unauthenticated || error->code == ErrorCode::forbidden;
    spoke += error->code == ErrorCode::server;
    missing += error->code == ErrorCode::not_found;
}

Answered count_answers(const Observation& observation) {
    Answered answered;
    for (const InstanceState& state : observation.instances) {
        for (const NodeState& node : state.nodes) answered.count(error_of(node.view));
        for (const SentinelState& sentinel : state.sentinels) answered.count(error_of(sentinel.view));
    }
    return answered;
}

ExitCode shown(const Answered& answered) {
    if (answered.no == 0) return ExitCode::ok;
    if (answered.yes > 0) return ExitCode::partial;
    if (answered.denied > 0) return ExitCode::not_permitted;
    if (answered.missing == answered.no) return ExitCode::not_found;
    return answered.spoke > 0 ? ExitCode::bad_answer : ExitCode::unreachable;
}

ExitCode judged(const Answered& answered, const std::vector<Finding>& findings, const Globals& globals) {
    return judged(answered, findings, globals.fail_on_warning ? Severity::warning : Severity::critical);
}

ExitCode judged(const Answered& answered, const std::vector<Finding>& findings, Severity limit) {
    if (answered.yes == 0 && answered.no > 0) return shown(answered);
    const bool bad = std::any_of(findings.begin(), findings.end(),
                                 [&](const Finding& finding) { return finding.severity >= limit; });
    return bad ? ExitCode::bad_answer : shown(answered);
}

Result<ExitCode> print_shown(Context& context, output::Document& document, const Answered& answered) {
    TRY(context.output().print(document));
    return shown(answered);
}

Result<ExitCode> print_judged(Context& context, output::Document& document, const Observation& observation) {
    // Unreadable nodes decide the exit code, so the document must name them. One from begin_document() already does.
    if (document.errors().empty())
        for (const InstanceState& state : observation.instances) add_process_errors(document, state);
    TRY(context.output().print(document));
    return judged(count_answers(observation), document.findings(), context.globals());
}

}  // namespace redisctl
