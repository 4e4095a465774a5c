#include "report/progress_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl {

namespace {

std::vector<output::Cell> step_lines(changes::StepStatus status, const std::string& sentence) {
    using enum changes::StepStatus;
    switch (status) {
        case done:
            return {{"✓ " + sentence, output::Tone::good}};
        case failed:
            return {{"✗ Failed: " + sentence, output::Tone::bad}};
        case undone:
            return {{"- Undone: " + sentence, output::Tone::warn}};
        case undo_failed:
            return {{"✗ Not undone: " + sentence, output::Tone::bad}};
        case skipped:
            return {{"- Skipped: " + sentence, output::Tone::dim}};
        case already:
        case started:
            break;
    }
    return {};
}

std::string sentence_in(const std::string& what) {
    const size_t colon = what.find(": ");
    return colon == std::string::npos ? what : what.substr(colon + 2);
}

}  // namespace

std::string running_step_text(const std::string& id, const std::string& what) {
    const std::string head = what.substr(0, what.find(": "));
    const bool has_limit = head.size() > id.size();
    return has_limit ? head.substr(id.size() + 1) + " " + sentence_in(what) : sentence_in(what);
}

void ProgressView::expect(const changes::ShownPlan& shown) {
    expected_ = {milestones_of(shown), {}};
    std::vector<std::string> ids;
    const auto add = [&](const auto& step) {
        ids.push_back(step.id);
        expected_.sentences[step.id] = step.why;
    };
    std::ranges::for_each(shown.steps, add);
    if (shown.steps.empty()) std::ranges::for_each(shown.plan.steps, add);
    // A part can use the same IDs as the whole change, whose numbers must stay.
    for (size_t i = 0; i < ids.size(); i++)
        positions_.try_emplace(ids[i], fmt::format("Step {} of {}", i + 1, ids.size()));
}

std::vector<output::Cell> ProgressView::lines_for(const std::string& operation, const changes::StepReport& report,
                                                  const std::string& what) {
    using enum changes::StepStatus;
    auto& [milestones, sentences] = operations_.try_emplace(operation, std::exchange(expected_, {})).first->second;
    if (report.status == started) {
        sentences[report.id] = sentence_in(what);
        return {};
    }
    const std::string& sentence = sentences.try_emplace(report.id, "step " + report.id).first->second;
    // After a failure the milestones may be false: a Sentinel can have promoted another replica.
    if (report.status == failed) milestones.clear();
    if (report.status == failed && report.error && report.error->code == ErrorCode::interrupted)
        return {{"- Interrupted: " + sentence, output::Tone::warn}};
    const bool has_succeeded = report.status == done || report.status == already;
    if (milestones.empty() || !has_succeeded) return step_lines(report.status, sentence);
    std::vector<output::Cell> lines;
    for (Milestone& milestone : milestones) {
        const bool is_reached = milestone.steps.erase(report.id) > 0 && milestone.steps.empty();
        if (is_reached) lines.emplace_back("✓ " + milestone.reached, output::Tone::good);
    }
    return lines;
}

std::string ProgressView::position_of(const std::string& step) const {
    const auto found = positions_.find(step);
    return found == positions_.end() ? "Next step" : found->second;
}

}  // namespace redisctl
