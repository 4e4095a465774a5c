#include "promotion/promotion_record_steps.h"

#include "changes/plan/steps.h"
#include "model/home.h"
#include "model/lost_writes.h"
#include "model/promotion_record.h"
#include "model/services.h"
#include "promotion/restart_protection.h"
#include "rules/lost_writes.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::failover {

namespace {

using namespace changes;

Step& add_annotation_step(Plan& plan, std::string id, std::string why, const std::string& service, const char* key,
                          const std::string& value) {
    Step& step = add_step(plan, std::move(id), std::move(why), "", Annotate{service, {{key, value}}});
    step.after = {AnnotationIs{service, key, value}};
    make_best_effort(step);
    return step;
}

bool promotes_node(const Plan& plan) {
    const auto promotes = [](const Step& step) { return std::holds_alternative<Promote>(step.action); };
    return plan.is_switch() || std::ranges::any_of(plan.steps, promotes);
}

// Until then, a resync could still replace writes that only the recorded pod has. A repair that promotes has compared
// the data of all nodes that respond.
bool is_promotion_settled(const InstanceState& state, const Plan& plan, const model::PromotionRecord& record) {
    const NodeState* promoted = state.node(record.pod);
    if (plan.is_switch()) return true;
    if (promoted == nullptr || !promoted->view) return false;
    return promoted->is_connected_replica() || promotes_node(plan) || attaches(plan, record.pod);
}

}  // namespace

void add_promotion_record(const InstanceState& state, Plan& plan) {
    const NodeState* master = state.node(plan.to);
    if (!model::has_initial_master(state) || master == nullptr || master->pod.empty()) return;
    const std::optional<model::PromotionRecord> record = model::recorded_promotion(state);
    const bool is_at_home = master->pod == model::initial_master_pod(state, state.system);
    if (is_at_home && (!record || !is_promotion_settled(state, plan, *record))) return;

    Plan part;
    std::vector<std::string> services;
    const std::string losses = model::lost_writes_text(rules::recent_lost_writes(state));
    const bool has_unlisted_loss = model::reverted_promotion(state).has_value();
    for (const kube::Service* service : model::master_services(state)) {
        const std::string& name = service->meta.name;
        if (std::ranges::any_of(service->meta.owners, &kube::OwnerReference::controller)) continue;
        services.push_back(name);
        if (has_unlisted_loss)
            add_annotation_step(part, "note-loss-" + name,
                                fmt::format("Annotate Service {} to record that writes were lost.", name), name,
                                model::lost_writes_annotation, losses);
        if (!is_at_home || !service->meta.annotations.contains(model::promotion_annotation)) continue;
        Step& removal =
            add_annotation_step(part, "forget-promotion-" + name,
                                fmt::format("Remove the record of the last failover from Service {}.", name), name,
                                model::promotion_annotation, "");
        if (has_unlisted_loss) removal.before = {AnnotationIs{name, model::lost_writes_annotation, losses}};
    }
    // A repair also records a failover by hand or by an older version, when it protects that.
    const bool is_unrecorded =
        record ? record->pod != master->pod : std::ranges::any_of(plan.steps, is_protection_step);
    const bool is_new = promotes_node(plan) || is_unrecorded;
    if (!is_at_home && is_new && !services.empty())
        make_best_effort(add_step(part, "record-promotion",
                                  "Annotate the Services with this promotion, so that status notices if it is undone.",
                                  plan.to, RecordPromotion{plan.to, master->pod, services}));
    insert_before_waits(plan, std::move(part.steps));
}

}  // namespace redisctl::failover
