#include "guard/alarms.h"

#include "base/hint.h"
#include "changes/executor/attachment.h"
#include "model/replication.h"
#include "model/self_fence.h"
#include "rules/guard_alarms.h"

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::guard {

namespace {

// Longer than a planned switch, and than the default repl-diskless-sync-delay.
constexpr Millis finding_grace{8'000};

// A replica that its master turns away also reports a sync in progress, for a moment of each attempt.
bool is_served_a_resync(const InstanceState& state, const std::string& name) {
    const NodeState* replica = state.node(name);
    if (replica == nullptr || !replica->view) return false;
    const redis::NodeView* master = state.view_of(replica->master_node);
    if (master == nullptr) return false;
    return replica->view->loading == true || model::has_waiting_replica(*master);
}

// Empty if the finding is no alarm.
std::string alarm_code_of(const InstanceState& state, const Finding& finding) {
    const std::string code(rules::alarm_code_for(finding.code));
    if (code == changes::not_linked_reason) return is_served_a_resync(state, finding.node) ? "" : code;
    if (finding.code == "HOME_DRIFT") return {};  // the guard is the protection against it
    const bool needs_a_person = code == "TWO_MASTERS" || code == "DATA_LOST" || code == "SERVICES_UNKNOWN";
    return finding.severity == Severity::critical || needs_a_person ? code : "";
}

bool repeats(const Alarm& alarm, const Error& open) {
    if (alarm.error.name() != open.name()) return false;
    return alarm.is_finding || without_digits(alarm.error.message) == without_digits(open.message);
}

}  // namespace

std::string without_digits(std::string text) {
    std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
    return text;
}

std::vector<Alarm> alarms_from_findings(const InstanceState& state, bool is_saving) {
    const auto is_unfenced_master = [](const NodeState& node) {
        return node.is_master() && !model::is_fenced_master(node);
    };
    const bool has_one_writer = is_saving && std::ranges::count_if(state.nodes, is_unfenced_master) == 1;
    std::vector<Alarm> alarms;
    for (const Finding& finding : state.findings) {
        const NodeState* node = state.node(finding.node);
        const bool is_about_roles = finding.code == "SPLIT_BRAIN" || finding.code == "MASTER_DISAGREEMENT";
        if (has_one_writer && (is_about_roles || (node != nullptr && model::is_fenced_master(*node)))) continue;
        const std::string code = alarm_code_of(state, finding);
        if (code.empty()) continue;
        const std::string& subject = finding.node.empty() ? state.name : finding.node;
        const std::string hint = finding.hint.empty() ? Hint("doctor").text() : finding.hint;
        alarms.push_back({subject, {ErrorCode::conflict, finding.message, "", hint, code}, true});
    }
    return alarms;
}

std::vector<model::RecordedAlarm> AlarmLog::recorded() const {
    // The annotations of an object are limited to 256 KiB, and a rejected renewal would cost the guard its Lease.
    constexpr size_t most_alarms = 20, longest_text = 600;
    std::vector<model::RecordedAlarm> alarms;
    for (const auto& [subject, error] : open_) {
        if (subject.empty() || alarms.size() == most_alarms) continue;
        const std::string message = error.cause.empty() ? error.message : error.message + ": " + error.cause;
        alarms.push_back(
            {subject, std::string(error.name()), message.substr(0, longest_text), error.hint.substr(0, longest_text)});
    }
    return alarms;
}

AlarmLog::Changes AlarmLog::add(const std::vector<Alarm>& alarms) {
    Changes changes;
    std::set<std::string> subjects;
    for (const Alarm& alarm : alarms) {
        if (!subjects.insert(alarm.node).second) continue;
        const auto open = open_.find(alarm.node);
        if (open != open_.end() && repeats(alarm, open->second)) continue;
        open_.insert_or_assign(alarm.node, alarm.error);
        changes.raised.push_back(alarm);
    }
    return changes;
}

AlarmLog::Changes AlarmLog::replace(const std::vector<Alarm>& alarms, TimePoint now) {
    const auto names_cause = [](const Alarm& alarm) {
        static const std::set<std::string_view> causes{"NO_MASTER",        "NOT_GONE",      "TWO_MASTERS",
                                                       "DIVERGED",         "UNRELATED",     "DATA_AT_RISK",
                                                       "SERVICE_REVERTED", "REPLICAS_STALE"};
        return !alarm.is_finding && causes.contains(alarm.error.reason);
    };
    const bool is_explained = std::ranges::any_of(alarms, names_cause);

    std::map<std::string, TimePoint> present;
    std::vector<Alarm> due;
    for (const Alarm& alarm : alarms) {
        const auto earlier = first_seen_.find(alarm.node);
        const TimePoint since = is_explained || earlier == first_seen_.end() ? now : earlier->second;
        if (!present.emplace(alarm.node, since).second) continue;
        if (!alarm.is_finding || now - since >= finding_grace) due.push_back(alarm);
    }
    first_seen_ = std::move(present);

    Changes changes = add(due);
    for (const auto& [subject, error] : open_)
        if (!first_seen_.contains(subject)) changes.cleared.push_back(subject);
    for (const std::string& subject : changes.cleared) open_.erase(subject);
    return changes;
}

}  // namespace redisctl::guard
