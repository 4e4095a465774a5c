#include "guard/loss_reporter.h"

#include "model/services.h"
#include "rules/lost_writes.h"

#include <algorithm>
#include <utility>

namespace redisctl::guard {

namespace {

std::vector<model::LostWrites> with_new_evidence(std::vector<model::LostWrites> events,
                                                 const std::vector<model::LostWrites>& evidence) {
    for (const model::LostWrites& one : evidence) model::add_evidence(events, one);
    std::erase_if(events,
                  [](const model::LostWrites& event) { return event.verdict == model::LostWrites::Verdict::kept; });
    return events;
}

}  // namespace

void LossReporter::on_poll(const InstanceState& state, Reconciliation& out) {
    const std::vector<model::LostWrites>& pending = record_.unreported_losses;
    const ActionRule rule{.key = "lost writes",
                          .subject = "lost-writes",
                          .order = ActionRule::Order::report,
                          .exclusion = ActionRule::Exclusion::not_needed,
                          .evidence = ActionRule::Evidence::own_reads,
                          .outdates_poll = false,
                          .after_success = Millis(0)};
    if (!pending.empty()) out.actions.emplace_back(action::Prepared{rule, [this, &state] { return report(state); }});

    const auto finding =
        rules::lost_writes_warning(state, with_new_evidence(rules::recent_lost_writes(state), pending));
    if (finding)
        out.alarms.push_back({rule.subject, {ErrorCode::conflict, finding->message, "", finding->hint, finding->code}});
}

Result<void> LossReporter::report(const InstanceState& state) {
    TRY_ASSIGN(const std::vector<model::LostWrites> stored, annotate(state));
    for (const model::LostWrites& event : std::exchange(record_.unreported_losses, {})) {
        const auto known = std::ranges::find(stored, event.at, &model::LostWrites::at);
        if (known == stored.end() || !known->is_loss()) log_once(event);
    }
    return {};
}

// The old master's files often only confirm the verdict.
void LossReporter::log_once(const model::LostWrites& event) {
    const std::pair verdict(event.at, event.verdict);
    if (std::exchange(logged_, verdict) == verdict) return;
    log_.notify({"compare-data", event.from, changes::StepStatus::done, {}, {}}, describe(event));
}

// Returns the events that the Services have now.
Result<std::vector<model::LostWrites>> LossReporter::annotate(const InstanceState& state) {
    changes::InstanceClient& client = io_.client();
    std::vector<model::LostWrites> events = with_new_evidence({}, record_.unreported_losses);
    for (const kube::Service* service : model::master_services(state)) {
        TRY_ASSIGN(kube::Service current, client.service(service->meta.name));
        const std::string& before = current.meta.annotations[model::lost_writes_annotation];
        events = with_new_evidence(model::parse_lost_writes(before), record_.unreported_losses);
        if (const std::string text = model::lost_writes_text(events); text != before)
            TRY(client.annotate(service->meta.name, {{model::lost_writes_annotation, text}}));
    }
    return events;
}

}  // namespace redisctl::guard
