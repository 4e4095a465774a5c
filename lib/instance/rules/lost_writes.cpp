#include "rules/lost_writes.h"

#include "model/promotion_record.h"
#include "model/services.h"
#include "rules/hook_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <string>

namespace redisctl::rules {

namespace {

bool is_unconfirmed_loss(const model::LostWrites& event) {
    return event.verdict == model::LostWrites::Verdict::unconfirmed;
}

// Empty if no event is selected.
std::string describe_events(const std::vector<model::LostWrites>& events,
                            const std::function<bool(const model::LostWrites&)>& is_selected) {
    std::vector<std::string> sentences;
    for (const model::LostWrites& event : events)
        if (is_selected(event)) sentences.push_back(model::describe(event));
    return fmt::to_string(fmt::join(sentences, "; "));
}

std::string dismissal_of_lost_writes(const Findings& out, const InstanceState& state) {
    std::vector<std::string> services;
    std::vector<std::string> removals{std::string(model::lost_writes_annotation) + "-"};
    const bool is_reverted = model::reverted_promotion(state).has_value();
    if (is_reverted) removals.push_back(std::string(model::promotion_annotation) + "-");
    for (const kube::Service& service : state.services) {
        const auto& annotations = service.meta.annotations;
        if (annotations.contains(model::lost_writes_annotation) ||
            (is_reverted && annotations.contains(model::promotion_annotation)))
            services.push_back(service.meta.name);
    }
    // The guard raises its alarm before a poll has seen the annotation.
    if (services.empty())
        for (const kube::Service* service : model::master_services(state)) services.push_back(service->meta.name);
    return out.kubectl("annotate service", services, removals);
}

}  // namespace

std::vector<model::LostWrites> recent_lost_writes(const InstanceState& state) {
    std::vector<model::LostWrites> events;
    for (const kube::Service& service : state.services) {
        const auto annotation = service.meta.annotations.find(model::lost_writes_annotation);
        if (annotation == service.meta.annotations.end()) continue;
        for (const model::LostWrites& event : model::parse_lost_writes(annotation->second))
            if (!have_hook_files_expired(state, event.at)) model::add_evidence(events, event);
    }
    const std::optional<model::LostWrites> reverted = model::reverted_promotion(state);
    if (reverted && !std::ranges::contains(events, reverted->since, &model::LostWrites::since))
        model::add_evidence(events, *reverted);
    return events;
}

std::optional<Finding> lost_writes_warning(const InstanceState& state, const std::vector<model::LostWrites>& events) {
    std::string message = describe_events(events, &model::LostWrites::is_loss);
    if (message.empty()) return std::nullopt;
    Findings out(state);
    out.add(Severity::warning, "WRITES_LOST", "", std::move(message),
            "if a file has them, the finding WRITES_SAVED shows how to restore it\nto accept the loss: " +
                dismissal_of_lost_writes(out, state));
    return out.take().front();
}

void find_lost_writes(Findings& out, const InstanceState& state) {
    const std::vector<model::LostWrites> events = recent_lost_writes(state);
    if (const std::optional<Finding> warning = lost_writes_warning(state, events))
        out.add(warning->severity, warning->code, "", warning->message, warning->hint);
    if (std::string message = describe_events(events, is_unconfirmed_loss); !message.empty())
        out.add(Severity::info, "LAST_WRITES_UNKNOWN", "", std::move(message),
                "to remove this note: " + dismissal_of_lost_writes(out, state));
}

}  // namespace redisctl::rules
