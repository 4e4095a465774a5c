#include "drill/outcome.h"

#include "base/interrupt.h"
#include "drill/subject.h"
#include "runner/wait.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

namespace redisctl::drill {

namespace {

constexpr Millis look_once_more_in{500};
// The drill's keys are counted after the recovery, and must not have expired by then.
constexpr Millis longest_drill_recovery{20 * 60'000};
constexpr int64_t keys_at_once = 500;

// The problems that remain after the drill, with the hints that `status` would print.
std::vector<Error> troubles(const FaultRecord& drill, const Result<Observation>& now) {
    const InstanceState& before = drill.before;
    if (!now)
        return {{ErrorCode::conflict, fmt::format("cannot determine whether {} has recovered", before.full_name()),
                 now.error().message, Hint("status"), std::string(now.error().name())}};
    const InstanceState& state = now->state();
    std::vector<Error> found;
    for (const Finding& finding : state.findings)
        if (finding.severity != Severity::info && std::ranges::count(drill.expected_findings, finding.code) == 0 &&
            std::ranges::find(before.findings, finding.code, &Finding::code) == before.findings.end())
            found.push_back({ErrorCode::conflict, finding.message, {}, finding.hint, finding.code});
    if (found.empty() && master_of(*now) == nullptr) found.push_back(no_master(state));
    return found;
}

Result<Observation> await_as_before(Context& context, const FaultRecord& drill) {
    changes::SyncWatch watch(changes::idle_link_timeout, Deadline::after(longest_drill_recovery));
    for (;;) {
        if (interrupt::wanted()) return fail(ErrorCode::interrupted, "the drill was interrupted twice");
        Result<Observation> now = observe::roles_of_one(context);
        const std::vector<Error> left = troubles(drill, now);
        if (now)
            for (const NodeState& node : now->state().nodes) changes::record_sync(now->state(), node.name, watch);
        if (left.empty() || watch.has_expired() || watch.failure()) return now;
        const std::string pending = watch.is_syncing() ? watch.describe() : left.front().message;
        context.messages().progress("waiting for the instance to recover: " + pending);
        if (!context.loop().pause(Deadline::after(look_once_more_in))) return now;
    }
}

// Returns the numbers of the client's keys that exist on the master, and deletes the keys; `left` receives the reason
// if that fails. An error means that the keys could not be read.
Result<std::set<int64_t>> take_keys(Context& context, const fleet::Node& master, const Client& client,
                                    std::string& left) {
    std::set<int64_t> there;
    for (int64_t first = 1; first <= client.last_number(); first += keys_at_once) {
        redis::Request get{"MGET"}, remove{"DEL"};
        for (int64_t number = first; number < first + keys_at_once && number <= client.last_number(); number++)
            get.push_back(client.key(number));
        remove.insert(remove.end(), get.begin() + 1, get.end());
        TRY_ASSIGN(const redis::Value values, ask_node(context, master, std::move(get)));
        for (size_t i = 0; i < values.elements.size(); i++)
            if (!values.elements[i].text.empty()) there.insert(first + static_cast<int64_t>(i));
        if (const auto removed = ask_node(context, master, std::move(remove)); !removed) left = removed.error().message;
    }
    return there;
}

ClientImpact& impact_on(const Client& client, Report& report) {
    const auto impact = std::ranges::find(report.clients, client.way().name, &ClientImpact::client);
    return impact != report.clients.end() ? *impact : report.clients.emplace_back(ClientImpact{client.way().name});
}

void report_times(const FaultRecord& record, const Client& client, Report& report) {
    ClientImpact& impact = impact_on(client, report);
    const Answers& answers = client.answers();
    const Millis was_away = away(answers, record.began, record.ended);
    if (client.does() == Client::Does::reads) {
        impact.reads_away_ms = was_away.count();
        return;
    }
    impact.follows = client.way().name != "node";
    impact.writes_away_ms = was_away.count();
    impact.acknowledged = static_cast<int64_t>(answers.numbers.size());
    impact.came_back = !is_lost(answers, record.ended);
    impact.refusals = answers.refusals;
    if (const std::optional<TimePoint> back = back_at(answers, record.began, record.ended))
        report.happened.push_back({std::chrono::duration_cast<Millis>(*back - record.began).count(),
                                   fmt::format("client '{}' can write again", impact.client)});
}

// Returns why drill keys remain; empty if all were deleted.
std::string count_lost(Context& context, const fleet::Node& master, const FaultRecord& record, Report& report) {
    std::string left;
    for (const auto& client : record.clients) {
        const std::vector<int64_t>& acknowledged = client->answers().numbers;
        if (client->does() == Client::Does::reads) continue;
        const Result<std::set<int64_t>> there = take_keys(context, master, *client, left);
        if (!there) {
            report.errors.push_back({ErrorCode::conflict, "cannot count the drill's writes",
                                     fmt::format("{}: {}", master.name, there.error().message), Hint("status"),
                                     std::string(there.error().name())});
            return there.error().message;
        }
        impact_on(*client, report).lost = missing(acknowledged, *there);
        // The first key was on all nodes throughout the baseline, so its absence means that the dataset was lost.
        if (client->way().name == "node" && !acknowledged.empty())
            report.emptied = !there->contains(acknowledged.front());
    }
    return left;
}

}  // namespace

void judge(Context& context, const FaultRecord& record, Report& report) {
    const interrupt::Patience until_second_signal(2);
    for (const auto& client : record.clients) report_times(record, *client, report);
    std::ranges::stable_sort(report.happened, {}, &Happened::after_ms);
    const Result<Observation> now = await_as_before(context, record);
    context.messages().progress({});
    report.errors = troubles(record, now);
    const fleet::Node* master = now ? master_of(*now) : nullptr;
    if (master != nullptr) report.master = master->name;
    const std::string left = master != nullptr ? count_lost(context, *master, record, report) : "the master is unknown";
    if (!left.empty())
        context.messages().note("the drill's keys were not deleted and will expire within an hour: " + left);
}

void expect(std::vector<Expectation> expected, Report& report) {
    if (std::ranges::find(expected, Expectation::About::lost, &Expectation::about) == expected.end())
        expected.push_back(*read_expectation("lost=0"));
    for (const Expectation& one : expected) {
        const bool holds = std::ranges::all_of(judged_clients(report), [&](const ClientImpact* impact) {
            const std::optional<int64_t> value = one.about == Expectation::About::lost   ? impact->lost
                                                 : one.about == Expectation::About::away ? impact->writes_away_ms
                                                                                         : impact->reads_away_ms;
            return value && one.holds(*value);
        });
        report.expected.push_back({one.text, holds});
    }
}

}  // namespace redisctl::drill
