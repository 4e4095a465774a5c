#include "report/change_result.h"

#include "base/json_values.h"
#include "report/warnings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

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
std::string outcome_by_exit_code(ExitCode code, bool is_dry_run, const Json& change) {
    if (code == ExitCode::rolled_back) return "rolled-back";
    if (code == ExitCode::incomplete) return "incomplete";
    if (code == ExitCode::internal) return "unknown";
    if (code == ExitCode::refused || (code != ExitCode::ok && change.empty())) return "refused";
    if (text_at(change, "outcome") == "noop") return "noop";
    if (is_dry_run) return "planned";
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

// The findings that a screen labels as warning or critical.
void add_finding_warnings(const Json& document, std::vector<output::ErrorItem>& warnings) {
    for (const Json& finding : document.value("findings", Json::array())) {
        if (text_at(finding, "severity") == "info") continue;
        const Error warning{ErrorCode::conflict, text_at(finding, "message"), "", text_at(finding, "hint"),
                            text_at(finding, "code")};
        warnings.push_back({text_at(finding, "instance"), text_at(finding, "node"), warning});
    }
}

// A Backup's items are the backups that were stored, also if the command then failed.
void describe_backups(const Json& items, ExitCode code, Json& result) {
    for (const Json& item : items) {
        Json& backup = result["backups"].emplace_back(Json::object());
        for (const char* name : {"id", "path", "namespace", "instance"}) backup[name] = item.at(name);
    }
    if (items.empty()) return;
    result["outcome"] = code == ExitCode::ok ? "done" : "incomplete";
    result["changed"] = true;
}

// A BackupCheck has its verdicts only in its items.
void describe_verification(const Json& items, Json& result) {
    result["changed"] = false;
    for (const Json& item : items)
        for (const Json& check : item.at("checks")) {
            if (check.at("ok") == true) continue;
            const bool has_failed = check.at("ok") == false;
            const std::string message =
                fmt::format("{}: {}: {}", text_at(item, "path"), text_at(check, "check"), text_at(check, "says"));
            const Error problem{ErrorCode::conflict, message, "", "", has_failed ? "CHECK_FAILED" : "CHECK_WARNING"};
            const bool is_error = has_failed || item.at("whole").is_null();
            result[is_error ? "errors" : "warnings"].push_back(output::to_json(output::ErrorItem{"", "", problem}));
        }
}

void describe_backup_command(const Json& document, ExitCode code, Json& result) {
    const Json& items = document.at("items");
    const std::string kind = text_at(document, "kind");
    if (kind == "Backup") describe_backups(items, code, result);
    if (kind == "BackupCheck") describe_verification(items, result);
    for (const Json& item : items) {
        const bool is_same_instance = text_at(item, "namespace") == text_at(result, "namespace") &&
                                      text_at(item, "instance") == text_at(result, "instance");
        if (!is_same_instance) result["namespace"] = result["instance"] = nullptr;
    }
}

}  // namespace

Json change_result(const FinishedCommand& command, const Json& documents) {
    const Json last = documents.empty() ? Json::object() : documents.back();
    const Json change = described_change(last);
    const std::string kind = text_at(last, "kind");
    const bool is_dry_run = command.is_dry_run || kind == "BackupPlan";
    std::string outcome = kind == "OperationResult" ? text_at(last, "outcome")
                                                    : outcome_by_exit_code(command.exit_code, is_dry_run, change);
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
    std::vector<output::ErrorItem> warnings = command.warnings;
    for (const Json& document : documents) add_finding_warnings(document, warnings);
    result["errors"] = last.value("errors", Json::array());
    result["warnings"] = all_warnings(last.value("warnings", Json::array()), warnings);
    result["notes"] = command.notes;
    result["backups"] = Json::array();
    if (kind.starts_with("Backup")) describe_backup_command(last, command.exit_code, result);
    result["details"] = documents;
    return result;
}

}  // namespace redisctl
