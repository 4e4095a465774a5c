#include "report/answer.h"

#include "output/output.h"
#include "topology/causes.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl {

void add_node_errors(output::Document& document, const topology::Picture& picture) {
    for (const topology::NodePicture& node : picture.nodes)
        if (node.error) document.add_error({picture.full_name(), node.name, *node.error});
}

output::Document begin_document(std::string_view kind, const Context& context, const Look& look) {
    output::Document document(kind, context.kube_context());
    for (const topology::Picture& picture : look.pictures) {
        add_node_errors(document, picture);
        for (const topology::SentinelPicture& sentinel : picture.sentinels)
            if (sentinel.error) document.add_error({picture.full_name(), sentinel.name, *sentinel.error});
        document.add_findings(picture.findings, topology::summarize_findings(picture));
    }
    if (count_answers(look).yes > 0) document.tell_errors_once();
    if (look.found.services_error)
        document.add_finding({"SERVICES_UNKNOWN", Severity::warning, "", "",
                              fmt::format("cannot read the Services: {}", look.found.services_error->message),
                              look.found.services_error->hint});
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

Answered count_answers(const Look& look) {
    Answered answered;
    for (const topology::Picture& picture : look.pictures) {
        for (const topology::NodePicture& node : picture.nodes) answered.count(node.error);
        for (const topology::SentinelPicture& sentinel : picture.sentinels) answered.count(sentinel.error);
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
    if (answered.yes == 0) return shown(answered);
    const Severity limit = globals.fail_on_warning ? Severity::warning : Severity::critical;
    const bool bad = std::any_of(findings.begin(), findings.end(),
                                 [&](const Finding& finding) { return finding.severity >= limit; });
    return bad ? ExitCode::bad_answer : shown(answered);
}

Result<ExitCode> print_shown(Context& context, output::Document& document, const Answered& answered) {
    TRY(context.output().print(document));
    return shown(answered);
}

Result<ExitCode> print_judged(Context& context, output::Document& document, const Look& look) {
    TRY(context.output().print(document));
    return judged(count_answers(look), document.findings(), context.globals());
}

}  // namespace redisctl
