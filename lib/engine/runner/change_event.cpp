#include "runner/change_event.h"

#include "base/interrupt.h"
#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/text.h"
#include "changes/lock/lock.h"
#include "kube/json_fields.h"
#include "kube/recorded_event.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>
#include <utility>

namespace redisctl::changes {

namespace {

// As a label it selects the Events of changes. As an annotation it holds their fields, with a format version.
constexpr const char* change_event_key = "redisctl.io/change";

nlohmann::json pod_event(const fleet::Node& node, bool is_warning, const std::string& reason,
                         const std::string& message) {
    constexpr size_t longest_message = 1024;
    const std::string now = rfc3339_now();
    const nlohmann::json pod{
        {"apiVersion", "v1"}, {"kind", "Pod"}, {"namespace", node.ns}, {"name", node.pod}, {"uid", node.uid}};
    return {{"apiVersion", "v1"},
            {"kind", "Event"},
            {"metadata", {{"name", fmt::format("{}.{}", node.pod, new_operation())}}},
            {"involvedObject", pod},
            {"type", is_warning ? "Warning" : "Normal"},
            {"reason", reason},
            {"message", message.substr(0, longest_message)},
            {"source", {{"component", "redisctl"}}},
            {"firstTimestamp", now},
            {"lastTimestamp", now},
            {"count", 1}};
}

std::unique_ptr<kube::Request> send_event(Context& context, const std::string& ns, const nlohmann::json& event,
                                          Deadline deadline) {
    kube::Question question = kube::write_question("create", kube::resource::events, ns, "", kube::dumped(event));
    return std::make_unique<kube::Request>(*context.client(), std::move(question), deadline);
}

// The command's arguments are left out, because they may hold a secret.
nlohmann::json change_fields(const OperationResult& result, const std::string& by, const std::string& user) {
    const Result<Recorded> journal = read_journal(result.journal);
    return {{"version", 1},
            {"operation", result.operation},
            {"command", result.command},
            {"instance", result.instance},
            {"mode", result.mode == Mode::planned ? "planned" : "emergency"},
            {"engine", result.engine},
            {"from", result.from},
            {"to", result.to},
            {"outcome", outcome_name(result.report.outcome)},
            {"started", journal ? journal->started : rfc3339_now()},
            {"by", by},
            {"user", user}};
}

PublishedChange published_change(const kube::RecordedEvent& event, const Json& fields) {
    PublishedChange change{{}, text_at(fields, "by"), text_at(fields, "user")};
    Recorded& recorded = change.recorded;
    recorded.operation = text_at(fields, "operation");
    recorded.started = text_at(fields, "started");
    recorded.ended = true;
    recorded.ended_at = event.time;
    recorded.outcome = text_at(fields, "outcome");
    recorded.plan.command = text_at(fields, "command");
    recorded.plan.instance = text_at(fields, "instance");
    recorded.plan.ns = event.meta.ns;
    recorded.plan.mode = text_at(fields, "mode") == "emergency" ? Mode::emergency : Mode::planned;
    recorded.plan.engine = text_at(fields, "engine");
    recorded.plan.from = text_at(fields, "from");
    recorded.plan.to = text_at(fields, "to");
    return change;
}

}  // namespace

ChangeEvent::ChangeEvent(Context& context, const InstanceState& state, const OperationResult& result,
                         const std::string& user)
    : context_(context) {
    if (!context.in_kubernetes() || !result.report.changed) return;
    const fleet::Node* subject = nullptr;
    for (const NodeState& node : state.nodes) {
        if (node.pod.empty() || node.of_other_system) continue;
        if (subject == nullptr || node.name == result.to) subject = &node;
    }
    if (subject == nullptr) return;

    const std::string by = author_of_holder(holder_identity(context.environment(), result.operation));
    const std::string& author = user.empty() ? by : user;
    std::string message =
        fmt::format("{} of {} by {}: {}", result.command, result.instance, author, outcome_name(result.report.outcome));
    if (!result.from.empty() && !result.to.empty()) message += fmt::format(" ({} -> {})", result.from, result.to);
    if (!result.replica.empty()) message += fmt::format(" ({} replicates from {})", result.replica, result.to);
    nlohmann::json event = pod_event(*subject, result.report.outcome != Outcome::done, "RedisctlChange", message);
    event["metadata"]["labels"][change_event_key] = "true";
    event["metadata"]["annotations"][change_event_key] = kube::dumped(change_fields(result, by, user));
    request_ = send_event(context, subject->ns, event, deadline_);
}

ChangeEvent::ChangeEvent(Context& context, const fleet::Node& node, const std::string& reason,
                         const std::string& message)
    : context_(context), request_(send_event(context, node.ns, pod_event(node, true, reason, message), deadline_)) {}

ChangeEvent::~ChangeEvent() {
    if (!request_) return;
    const interrupt::Patience also_after_a_signal(2);
    (void)context_.loop().run([this] { return request_->done(); }, deadline_);
}

Result<std::vector<PublishedChange>> read_published_changes(kube::Client& client, const std::string& ns,
                                                            Deadline deadline) {
    const auto listing = kube::list_events(client, ns, fmt::format("{}=true", change_event_key));
    TRY_ASSIGN(std::vector<kube::RecordedEvent> events, kube::await(client, *listing, deadline));
    std::ranges::stable_sort(events, {}, &kube::RecordedEvent::time);
    std::map<std::string, PublishedChange> by_operation;
    for (const kube::RecordedEvent& event : events) {
        const auto annotation = event.meta.annotations.find(change_event_key);
        if (annotation == event.meta.annotations.end()) continue;
        const Json fields = parse_json(annotation->second);
        const std::string operation = fields.is_object() ? text_at(fields, "operation") : "";
        if (!operation.empty()) by_operation.insert_or_assign(operation, published_change(event, fields));
    }
    std::vector<PublishedChange> published;
    published.reserve(by_operation.size());
    for (auto& [operation, change] : by_operation) published.push_back(std::move(change));
    return published;
}

}  // namespace redisctl::changes
