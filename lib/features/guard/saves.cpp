#include "guard/saves.h"

#include "base/hint.h"
#include "changes/executor/data_safeguard.h"
#include "changes/executor/divergent_writes.h"
#include "changes/plan/journal.h"
#include "guard/older_copies.h"
#include "guard/saved_data.h"
#include "model/guard_timing.h"
#include "model/self_fence.h"
#include "redis/statistics.h"
#include "runner/data_replacement.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>

namespace redisctl::guard {

namespace {

std::optional<int64_t> unsaved_changes_of(const NodeState& node) {
    return redis::info_count(*node.view, "rdb_changes_since_last_save");
}

Error overdue_save_error(const std::string& node) {
    return {ErrorCode::timeout, fmt::format("{} is still fenced, and does not replicate", node),
            fmt::format("its save has been running for over {} minutes", timing::overdue_job.count()),
            "wait if its dataset is large; otherwise, to save and attach it from your machine: " + Hint("heal"),
            changes::data_at_risk_reason};
}

}  // namespace

bool Saves::on_poll(const InstanceState& state) {
    const bool was_running = is_running();
    std::erase_if(saves_, [&](const auto& entry) { return is_outdated(state, entry.first, entry.second); });
    for (auto& [node, save] : saves_)
        if (save.job) collect(node, save);
    return was_running && !is_running();
}

bool Saves::is_outdated(const InstanceState& state, const std::string& name, const Save& save) const {
    const NodeState* node = state.node(name);
    if (node == nullptr) return true;
    // One slow reply must not cost a save of minutes.
    if (!node->view) return false;
    // Before Redis 6.2.7, a script can write through the fence.
    const bool has_changed = unsaved_changes_of(*node) > save.changes;
    if (node->view->run_id != save.run_id || !model::is_fenced_master(*node) || has_changed) return true;
    // A file of commands has only what the master of that time lacked.
    return save.writes && !changes::saved_all(*save.writes) && save.master_run_id != record_.master_run_id;
}

void Saves::collect(const std::string& node, Save& save) {
    std::optional<JobResult> result = save.job->poll();
    if (!result) return;
    save.job.reset();
    if (!*result) {
        save.error = std::move(*result).error();
        save.retry_at = Deadline::after(timing::slow_retry);
        return;
    }
    save.error.reset();
    const changes::DivergentWrites& writes = save.writes.emplace(std::move(**result));
    save.is_older_copy = save.is_older_copy && mark_as_older_copy(writes.file);
    const bool is_offered = !writes.file.empty() && !save.is_older_copy;
    std::string sentence = fmt::format("{} has no writes that {} lacks", node, writes.versus);
    if (!writes.file.empty())
        sentence = fmt::format("saved {} of {} in {}", is_offered ? "the data" : "an older copy", node, writes.file);
    const auto took = std::chrono::duration_cast<Micros>(SteadyClock::now() - save.began);
    log_.notify({"save-" + node, node, changes::StepStatus::done, took, {}}, sentence);
    if (is_offered && save.has_returned) io_.messages().warn(changes::returned_master_warning(writes));
}

Result<void> Saves::start(const InstanceState& state, const action::Save& request) {
    const NodeState& node = *state.node(request.node);
    // Only the directories of returned masters are ever deleted.
    const std::string directory = request.has_returned
                                      ? changes::returned_master_directory(io_.environment(), node)
                                      : fmt::format("{}/deposed-{}-{}", changes::journal_directory(io_.environment()),
                                                    node.name, changes::new_operation());
    Save save{node.view->run_id, record_.master_run_id, unsaved_changes_of(node), request.has_returned};
    TRY_ASSIGN(save.job, io_.start(job::Save{node.name, record_.master, directory}));
    const auto older = older_copies_.find(node.name);
    save.is_older_copy = request.has_returned ? has_only_older_copy(record_, node, *state.node(record_.master))
                                              : older != older_copies_.end() &&
                                                    older->second == std::pair(save.run_id, save.master_run_id);
    save.error = saves_[node.name].error;
    saves_[node.name] = std::move(save);
    log_.notify({"save-" + node.name, node.name, changes::StepStatus::started, {}, {}},
                fmt::format("saving {} in the background; it stays fenced until then", node.name));
    return {};
}

void Saves::note_older_copies(const InstanceState& before, const NodeState& kept) {
    for (const NodeState& node : before.nodes)
        if (&node != &kept && node.is_replica() && has_only_older_copy(record_, node, kept))
            older_copies_[node.name] = {node.view->run_id, kept.view->run_id};
}

std::map<std::string, SaveState> Saves::states() const {
    std::map<std::string, SaveState> states;
    for (const auto& [node, save] : saves_) {
        if (save.job) states[node] = SaveState::running;
        if (save.writes) states[node] = SaveState::complete;
        if (!save.job && save.error && !save.retry_at.passed()) states[node] = SaveState::failed;
    }
    return states;
}

std::vector<Alarm> Saves::alarms() const {
    std::vector<Alarm> alarms;
    for (const auto& [node, save] : saves_) {
        if (save.job && SteadyClock::now() - save.began >= timing::overdue_job)
            alarms.push_back({node, overdue_save_error(node)});
        else if (save.error)
            alarms.push_back({node, *save.error});
    }
    return alarms;
}

bool Saves::is_running() const {
    return std::ranges::any_of(saves_, [](const auto& entry) { return entry.second.job != nullptr; });
}

std::optional<changes::DivergentWrites> Saves::writes_of(const std::string& node) const {
    const Save& save = saves_.at(node);
    return save.is_older_copy ? std::nullopt : save.writes;
}

}  // namespace redisctl::guard
