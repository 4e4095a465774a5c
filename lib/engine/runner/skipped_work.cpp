#include "runner/skipped_work.h"

#include "base/reasons.h"
#include "base/text.h"
#include "changes/executor/divergent_writes.h"
#include "changes/plan/journal.h"
#include "redis/info_fields.h"
#include "redis/node_view.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <variant>

namespace redisctl::changes {

namespace {

bool was_skipped_in(const Report& report, const Step& step) {
    const auto reported = std::ranges::find(report.steps, step.id, &StepReport::id);
    return reported != report.steps.end() && reported->status == StepStatus::already;
}

bool was_done_by_earlier_run(const std::string& journal, const Step& step) {
    const auto records = read_records(journal);
    return records && std::ranges::any_of(*records, [&](const nlohmann::ordered_json& record) {
               return record.value("step", "") == step.id && record.value("status", "") == "done";
           });
}

bool runs_flushing_script(const Step& step) {
    const auto* send = std::get_if<Send>(&step.action);
    if (send == nullptr || send->to.size() != 1) return false;
    return std::ranges::any_of(send->to.front().commands, [](const Words& words) {
        return words.size() > 1 && words[0] == "EVAL" && words[1].find("'FLUSHALL'") != std::string::npos;
    });
}

}  // namespace

void report_skipped_saves(const Plan& plan, const std::string& journal, OperationResult& result) {
    if (result.report.outcome != Outcome::done) return;
    for (const Step& step : plan.steps) {
        const auto* save = std::get_if<SaveDivergentWrites>(&step.action);
        if (save == nullptr || !save->must || !was_skipped_in(result.report, step)) continue;
        const auto planned = std::ranges::find(plan.unshared, save->node, &DivergentWrites::node);
        if (planned == plan.unshared.end() || !may_hold_writes(*planned)) continue;
        if (was_done_by_earlier_run(journal, step)) continue;
        result.report.outcome = Outcome::incomplete;
        result.report.errors.push_back(
            {ErrorCode::conflict, fmt::format("the writes that only {} had were not saved", save->node),
             fmt::format("a Sentinel or another client attached it to {} first", save->versus), Hint("status"),
             "WRITES_NOT_SAVED"});
    }
}

void report_skipped_flush(InstanceClient& client, const Plan& plan, OperationResult& result) {
    constexpr Millis timeout{5'000};
    Report& report = result.report;
    const auto step = std::ranges::find_if(plan.steps, runs_flushing_script);
    if (report.outcome != Outcome::done || step == plan.steps.end() || !was_skipped_in(report, *step)) return;
    const std::string& node = step->node;
    const Answer answer = client.ask_one({node, {{"INFO", "all"}}}, timeout);
    if (!answer || answer->front().is_error()) {
        report.outcome = Outcome::unknown;
        report.errors.push_back({ErrorCode::timeout, fmt::format("it is unknown whether {} was emptied", node),
                                 answer ? answer->front().text : answer.error().message, Hint("status"),
                                 reasons::uncertain});
        return;
    }
    const redis::InfoFields info = redis::parse_info(answer->front().text);
    const int64_t keys = redis::count_keys(info);
    // Keys beside a successful flush were written afterwards.
    if (keys == 0 || redis::statistic_of(info, "cmdstat_flushall", "calls") > 0) return;
    report.outcome = Outcome::incomplete;
    report.errors.push_back(
        {ErrorCode::conflict, fmt::format("{} is detached, but still has its copy of {}", node, counted(keys, "key")),
         "FLUSHALL or EVAL is disabled or denied on it",
         "delete the keys yourself; or overwrite them in the next migration: --replace-all", "COPY_NOT_DELETED"});
}

}  // namespace redisctl::changes
