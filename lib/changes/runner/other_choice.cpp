#include "changes/runner/other_choice.h"

#include "changes/executor/conditions.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr const char* give_back = "give-back-priorities";

std::vector<Step>::iterator point_of_no_return(Plan& plan) {
    return std::find_if(plan.steps.begin(), plan.steps.end(), [](const Step& step) { return step.commits; });
}

std::vector<Step>::iterator named(Plan& plan, std::string_view id) {
    return std::find_if(plan.steps.begin(), plan.steps.end(), [&](const Step& step) { return step.id == id; });
}

// Each has lent its own priority, whoever is promoted: what is given back is the same.
void give_back_as_borrowed(Plan& other, Plan& plan) {
    const auto own = named(other, give_back), borrowed = named(plan, give_back);
    const bool both = own != other.steps.end() && borrowed != plan.steps.end();
    if (own == other.steps.end() && borrowed == plan.steps.end()) return;
    if (borrowed == plan.steps.end()) {
        other.steps.erase(own);
        return;
    }
    Step step = *borrowed;
    for (Condition& condition : step.before)
        if (auto* name = std::get_if<SentinelsName>(&condition)) name->node = other.to;
    if (both)
        *own = std::move(step);
    else
        other.steps.push_back(std::move(step));
}

// Only the planned target was waited for until it had everything.
Step saving_of(const Plan& other, const std::string& saved_as) {
    Step step;
    step.id = "save-" + other.from;
    step.why = fmt::format("Save the writes that only {} has to a file; {} does not have them.", other.from, other.to);
    step.node = other.from;
    SaveUnshared save;
    save.node = other.from;
    save.versus = other.to;
    save.file = fmt::format("{}-lost-{}.resp", saved_as, other.from);
    step.action = std::move(save);
    step.already = {Follows{other.from, other.to, false}};
    step.essential = false;
    return step;
}

}  // namespace

void add_other_choices(Plan& plan, std::vector<Plan> others, const std::string& wanted, const std::string& saved_as) {
    for (Plan& other : others) {
        if (plan.instead.size() == most_other_choices) return;
        const auto commit = point_of_no_return(other);
        if (commit == other.steps.end()) continue;
        // It is known to be done where this plan is used; nobody is told to promote again.
        commit->action = Wait{};
        commit->before.clear();
        commit->undo.clear();
        commit->undone.clear();
        other.steps.erase(other.steps.begin(), commit);
        give_back_as_borrowed(other, plan);
        if (!other.from.empty() && plan.mode == Mode::planned)
            other.steps.insert(other.steps.begin() + 1, saving_of(other, saved_as));
        other.checks.clear();
        other.candidates.clear();
        other.notes.clear();
        other.wanted = wanted;
        plan.instead.push_back(std::move(other));
    }
}

Plan plan_that_came(InstanceClient& world, Plan plan, const std::set<std::string>& begun) {
    const auto commit = point_of_no_return(plan);
    if (plan.instead.empty() || commit == plan.steps.end() || !begun.contains(commit->id)) return plan;
    std::vector<std::string> nodes{plan.to};
    for (const Plan& other : plan.instead) nodes.push_back(other.to);
    const auto views = look_at(world, nodes, Deadline::after(Millis(2'000)));
    const auto is_master = [&](const std::string& node) {
        const auto& view = views.at(node);
        return view && view->role == redis::Role::master;
    };
    if (is_master(plan.to)) return plan;
    for (Plan& other : plan.instead)
        if (is_master(other.to)) return Plan(std::move(other));
    return plan;
}

Report execute_with_choice(InstanceClient& world, Journal& journal, Observer& observer, Plan& plan,
                           const std::set<std::string>& begun, std::optional<int64_t> final_offset) {
    Readings known;
    known.final_offset = final_offset;
    known.fenced_at_reading = final_offset.has_value();
    Report first = execute(world, journal, observer, plan, begun, known);
    if (first.outcome != Outcome::unknown || plan.instead.empty()) return first;
    const std::string planned = plan.to;
    const std::set<std::string> committed{point_of_no_return(plan)->id};
    plan = plan_that_came(world, std::move(plan), committed);
    if (plan.to == planned) return first;
    Report rest = execute(world, journal, observer, plan, committed, first.readings);
    rest.steps.insert(rest.steps.begin(), std::make_move_iterator(first.steps.begin()),
                      std::make_move_iterator(first.steps.end()));
    return rest;
}

}  // namespace redisctl::changes
