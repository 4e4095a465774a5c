#include "report/milestones.h"

#include "base/text.h"
#include "changes/plan/outline.h"
#include "report/sentences.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

namespace redisctl {

namespace {

template <class... Actions>
bool has_action(const changes::Step& step) {
    return (std::holds_alternative<Actions>(step.action) || ...);
}

bool promotes_target(const changes::Step& step) {
    return has_action<changes::Promote, changes::HandOver, changes::SentinelFailover>(step);
}

// A switch reverts its temporary settings. In a heal, a changed setting or label is the repair itself.
bool is_worth_a_line(const changes::Step& step, const changes::Plan& plan) {
    if (has_action<changes::DeletePod, changes::PatchScripts>(step)) return true;
    if (has_action<changes::SetPartition, changes::SetIsolation, changes::ReplacePod>(step)) return true;
    if (plan.is_switch()) return false;
    return has_action<changes::PatchLabel>(step) || step.id.starts_with("give-back") ||
           step.id.starts_with("unpause") || step.id.starts_with("replicate-over-tls");
}

Milestone routing_milestone(const changes::Plan& plan) {
    Milestone milestone;
    std::set<std::string> services;
    bool has_sentinels = false;
    for (const changes::Step& step : plan.steps) {
        const auto* endpoints = std::get_if<changes::AwaitEndpoints>(&step.action);
        const auto* notice = std::get_if<changes::NotifySentinels>(&step.action);
        const bool notifies = notice != nullptr && notice->node == plan.to;
        if (endpoints != nullptr) services.insert(endpoints->service);
        has_sentinels = has_sentinels || notifies;
        // Until the promotion, the routes can still be rolled back.
        if (endpoints != nullptr || notifies || promotes_target(step)) milestone.steps.insert(step.id);
    }
    std::vector<std::string> subjects;
    // The steps succeed with a majority, so the sentence gives no count.
    if (has_sentinels) subjects.emplace_back("the Sentinels");
    if (!services.empty()) subjects.push_back(service_list({services.begin(), services.end()}));
    if (subjects.empty()) return {};
    const char* verb = has_sentinels || services.size() > 1 ? "point" : "points";
    milestone.reached = fmt::format("{} {} to {}", capitalized(name_list(subjects)), verb, plan.to);
    return milestone;
}

Milestone replication_milestone(const changes::Plan& plan) {
    Milestone milestone;
    std::vector<std::string> replicas;
    for (const changes::Step& step : plan.steps)
        for (const changes::Condition& condition : step.after) {
            const auto* follows = std::get_if<changes::Follows>(&condition);
            if (follows == nullptr || !follows->linked || follows->master != plan.to) continue;
            if (std::ranges::count(replicas, follows->node) > 0) continue;
            replicas.push_back(follows->node);
            milestone.steps.insert(step.id);
        }
    std::ranges::sort(replicas, natural_less);
    const char* verb = replicas.size() == 1 ? "replicates" : "replicate";
    milestone.reached = fmt::format("{} {} from {}", name_list(replicas), verb, plan.to);
    return milestone;
}

Milestone single_milestone(const changes::Step& step, const changes::Plan& plan) {
    if (promotes_target(step)) return {"Promoted " + plan.to, {step.id}};
    if (is_worth_a_line(step, plan)) return {step.why, {step.id}};
    return {};
}

}  // namespace

std::vector<Milestone> milestones_of(const changes::ShownPlan& shown) {
    const changes::Plan& plan = shown.plan;
    if (!changes::is_outlined(plan) || !shown.steps.empty()) return {};
    const std::vector<Milestone> groups{routing_milestone(plan), replication_milestone(plan)};
    std::vector<Milestone> milestones;
    std::set<std::string> passed;
    for (const changes::Step& step : plan.steps) {
        passed.insert(step.id);
        Milestone single = single_milestone(step, plan);
        if (!single.steps.empty()) milestones.push_back(std::move(single));
        for (const Milestone& group : groups) {
            const bool ends_here = group.steps.contains(step.id) && std::ranges::includes(passed, group.steps);
            if (ends_here) milestones.push_back(group);
        }
    }
    return milestones;
}

}  // namespace redisctl
