#include "runner/documents.h"

#include "base/interrupt.h"
#include "base/json_values.h"
#include "base/text.h"
#include "output/document.h"

namespace redisctl::changes {

namespace {

Json envelope(std::string_view kind) {
    return {{"apiVersion", "redisctl/v1"}, {"kind", kind}};
}

Json error_json(const Error& error, const std::string& node) {
    return output::to_json(output::ErrorItem{"", node, error});
}

Json step_report_json(const StepReport& step) {
    return {{"step", step.id},
            {"status", status_name(step.status)},
            {"node", text_or_null(step.node)},
            {"tookMs", step.status == StepStatus::started ? Json(nullptr)
                                                          : Json(static_cast<double>(step.took.count()) / 1000.0)},
            {"error", step.error ? error_json(*step.error, step.node) : Json(nullptr)}};
}

Json step_json(const Task& step) {
    return {{"id", step.id},
            {"why", step.why},
            {"node", step.node},
            {"before", Json::array()},
            {"action", {{"type", step.id}, {"commands", step.lines}}},
            {"after", Json::array()},
            {"undo", Json::array()},
            {"undone", Json::array()},
            {"already", Json::array()},
            {"patienceMs", 0},
            {"opensWindow", false},
            {"pointOfNoReturn", step.no_return},
            {"achieved", ""},
            {"essential", true},
            {"reroutes", false},
            {"bestEffort", false}};
}

}  // namespace

ExitCode exit_of(const Report& report) {
    switch (report.outcome) {
        case Outcome::done:
        case Outcome::noop:
            return ExitCode::ok;
        case Outcome::refused: {
            const bool interrupted = !report.errors.empty() && report.errors.front().code == ErrorCode::interrupted;
            if (!interrupted || interrupt::count() == 0) return ExitCode::refused;
            return interrupt::exit_code(interrupt::signal_number());
        }
        case Outcome::rolled_back:
            return report.errors.empty() ? ExitCode::ok : ExitCode::rolled_back;
        case Outcome::incomplete:
        case Outcome::unknown:
            return ExitCode::incomplete;
    }
    return ExitCode::internal;
}

Json plan_document(const ShownPlan& shown) {
    Json json = envelope("Plan");
    json.update(to_json(shown.plan));
    for (const char* journal_only : {"instead", "wanted", "otherSystem", "newNodes", "identity", "unmovedServices"})
        json.erase(journal_only);
    for (const Task& step : shown.steps) json["steps"].push_back(step_json(step));
    if (!shown.baseline.is_null()) json["baseline"] = shown.baseline;
    return json;
}

Json event_document(const std::string& operation, int seq, const StepReport& step, const std::string& message) {
    Json json = envelope("Event");
    json["operation"] = operation;
    json["seq"] = seq;
    json["time"] = rfc3339_micros_now();
    json.update(step_report_json(step));
    json["message"] = text_or_null(message);
    return json;
}

Json result_document(const OperationResult& result) {
    Json json = envelope("OperationResult");
    json["operation"] = text_or_null(result.operation);
    json["command"] = result.command;
    json["instance"] = text_or_null(result.instance);
    json["namespace"] = text_or_null(result.ns);
    json["mode"] = result.mode == Mode::planned ? "planned" : "emergency";
    json["engine"] = text_or_null(result.engine);
    json["changed"] = result.report.changed;
    json["outcome"] = outcome_name(result.report.outcome);
    json["from"] = text_or_null(result.from);
    json["to"] = text_or_null(result.to);
    json["replica"] = text_or_null(result.replica);
    json["writeOutageMs"] = value_or_null(result.outage_ms);
    json["writeOutageIsBound"] = result.outage_is_bound;
    json["clients"] = nullptr;
    if (result.clients)
        json["clients"] = {{"closed", result.clients->closed},
                           {"refusedWrites", value_or_null(result.clients->refused_writes)},
                           {"keptSubscribers", result.clients->kept_subscribers}};
    json["lostBytes"] = value_or_null(result.lost_bytes);
    json["lostIsBound"] = false;
    json["lostReason"] = text_or_null(result.lost_reason);
    json["proof"] = result.proof ? to_json(*result.proof) : result.own_proof;
    json["resyncs"] = Json::object();
    for (const auto& [node, resync] : result.resyncs) json["resyncs"][node] = resync_name(resync);
    json["unshared"] = Json::array();
    for (const DivergentWrites& one : result.report.readings.saved) json["unshared"].push_back(to_json(one));
    json["steps"] = Json::array();
    for (const StepReport& step : result.report.steps) json["steps"].push_back(step_report_json(step));
    json["errors"] = Json::array();
    for (const Error& error : result.report.errors) json["errors"].push_back(error_json(error, ""));
    json["warnings"] = Json::array();
    for (const Error& error : result.report.warnings) json["warnings"].push_back(error_json(error, ""));
    json["achieved"] = result.achieved;
    json["exitCode"] = static_cast<int>(exit_of(result.report));
    json["journal"] = text_or_null(result.journal);
    return json;
}

}  // namespace redisctl::changes
