#include "runner/other_choice.h"

#include "changes/executor/conditions.h"
#include "changes/plan/steps.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::changes {

namespace {

// Limited because the stored plan grows with the square of this number.
constexpr size_t most_other_choices = 8;

// The priorities were changed before the promotion, so `other` must restore the same ones as `plan`.
void copy_priority_restore(const Plan& plan, Plan& other) {
    constexpr std::string_view id = "give-back-priorities";
    const auto source = std::ranges::find(plan.steps, id, &Step::id);
    const auto own = std::ranges::find(other.steps, id, &Step::id);
    if (source == plan.steps.end()) {
        if (own != other.steps.end()) other.steps.erase(own);
        return;
    }
    Step& step = own != other.steps.end() ? *own : other.steps.emplace_back();
    step = *source;
    for (Condition& condition : step.before)
        if (auto* name = std::get_if<SentinelsName>(&condition)) name->node = other.to;
}

// The switch waited only for the planned target to catch up, so another replica may lack writes.
void add_old_master_save(Plan& other, const std::string& file_prefix) {
    Step& step = add_save_step(other, {other.from, other.to, fmt::format("{}-lost-{}.resp", file_prefix, other.from)});
    step.already = {Follows{other.from, other.to, false}};
    step.essential = false;
    std::rotate(other.steps.begin() + 1, other.steps.end() - 1, other.steps.end());  // right after the promotion
}

}  // namespace

void add_other_choices(Plan& plan, std::vector<Plan> others, const std::string& wanted,
                       const std::string& file_prefix) {
    for (Plan& other : others) {
        if (plan.instead.size() == most_other_choices) return;
        const auto commit = std::ranges::find_if(other.steps, &Step::commits);
        if (commit == other.steps.end()) continue;
        // This plan is used only after the promotion, which must not be repeated.
        commit->action = Wait{};
        commit->before.clear();
        commit->undo.clear();
        commit->undone.clear();
        other.steps.erase(other.steps.begin(), commit);
        copy_priority_restore(plan, other);
        if (!other.from.empty() && plan.mode == Mode::planned) add_old_master_save(other, file_prefix);
        other.checks.clear();
        other.candidates.clear();
        other.notes.clear();
        other.wanted = wanted;
        plan.instead.push_back(std::move(other));
    }
}

Plan plan_for_promoted(InstanceClient& client, Plan plan, const std::set<std::string>& begun) {
    const Step* commit = commit_step(plan);
    if (plan.instead.empty() || commit == nullptr || !begun.contains(commit->id)) return plan;
    std::vector<std::string> nodes{plan.to};
    for (const Plan& other : plan.instead) nodes.push_back(other.to);
    const auto views = look_at(client, nodes, Deadline::after(Millis(2'000)));
    const auto is_master = [&](const std::string& node) {
        const auto& view = views.at(node);
        return view && view->role == redis::Role::master;
    };
    if (is_master(plan.to)) return plan;
    for (Plan& other : plan.instead)
        if (is_master(other.to)) return Plan(std::move(other));
    return plan;
}

Report execute_with_choice(InstanceClient& client, Journal& journal, Observer& observer, Plan& plan,
                           const std::set<std::string>& begun, const Readings& known) {
    Report first = execute(client, journal, observer, plan, begun, known);
    if (first.outcome != Outcome::unknown || plan.instead.empty()) return first;
    const std::string planned = plan.to;
    const std::set<std::string> committed{commit_step(plan)->id};
    plan = plan_for_promoted(client, std::move(plan), committed);
    if (plan.to == planned) return first;
    Report rest = execute(client, journal, observer, plan, committed, first.readings);
    rest.steps.insert(rest.steps.begin(), first.steps.begin(), first.steps.end());
    return rest;
}

}  // namespace redisctl::changes
