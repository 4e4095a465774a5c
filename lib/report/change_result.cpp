#include "report/change_result.h"

#include "base/json_values.h"

#include <algorithm>
#include <string>

namespace redisctl {

namespace {

// The object that describes the change: the item of an envelope, or else the document itself.
Json described_change(const Json& document) {
    if (!document.contains("items")) return document;
    const Json& items = document.at("items");
    return items.empty() ? Json::object() : items.front();
}

bool reports_a_change(const Json& document) {
    const Json change = described_change(document);
    if (change.contains("changed")) return change.at("changed") == true;
    return text_at(change, "outcome") == "done";
}

// Commands with a document of their own have no common outcome, but their exit codes have one meaning.
std::string outcome_by_exit_code(const FinishedCommand& command, const Json& change) {
    const ExitCode code = command.exit_code;
    if (code == ExitCode::rolled_back) return "rolled-back";
    if (code == ExitCode::incomplete) return "incomplete";
    if (code == ExitCode::internal) return "unknown";
    if (code == ExitCode::refused || (code != ExitCode::ok && change.empty())) return "refused";
    if (text_at(change, "outcome") == "noop") return "noop";
    if (command.is_dry_run) return "planned";
    if (code != ExitCode::ok) return "failed";
    return change.value("changed", Json()) == false ? "noop" : "done";
}

// Null if it is unknown. A command in several parts may have changed something before its last part was refused.
Json has_changed_anything(const Json& documents, const Json& change, const std::string& outcome) {
    if (std::any_of(documents.begin(), documents.end(), reports_a_change)) return true;
    if (change.contains("changed")) return change.at("changed");
    if (outcome == "failed" || outcome == "unknown") return nullptr;
    return outcome == "done" || outcome == "incomplete" || outcome == "rolled-back";
}

}  // namespace

Json change_result(const FinishedCommand& command, const Json& documents) {
    const Json last = documents.empty() ? Json::object() : documents.back();
    const Json change = described_change(last);
    const bool has_outcome = text_at(last, "kind") == "OperationResult";
    std::string outcome = has_outcome ? text_at(last, "outcome") : outcome_by_exit_code(command, change);
    const Json changed = has_changed_anything(documents, change, outcome);
    if (changed == true && outcome == "refused") outcome = "incomplete";
    if (changed == true && outcome == "noop") outcome = "done";

    Json result{{"apiVersion", "redisctl/v1"}, {"kind", "ChangeResult"}};
    result["command"] = text_or_null(std::string(command.name));
    result["outcome"] = outcome;
    result["changed"] = changed;
    result["exitCode"] = static_cast<int>(command.exit_code);
    for (const char* name : {"namespace", "instance", "operation", "from", "to"})
        result[name] = text_or_null(text_at(change, name));
    for (const char* name : {"writeOutageMs", "lostBytes"}) result[name] = last.value(name, Json());
    for (const char* name : {"errors", "warnings"}) result[name] = last.value(name, Json::array());
    result["details"] = documents;
    return result;
}

}  // namespace redisctl
