#include "drill/outcome.h"

#include "base/interrupt.h"
#include "drill/fault.h"
#include "drill/guards.h"
#include "topology/system.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>

namespace redisctl::drill {

namespace {

constexpr Millis as_before_in{60'000}, look_once_more_in{500};
constexpr int64_t keys_at_once = 500;

std::vector<Error> troubles(const topology::Picture& before, const Look& now) {
    const topology::Picture& picture = now.pictures.front();
    std::vector<Error> found;
    if (master_of(now) == nullptr) {
        found.push_back(no_master(picture));
        found.back().hint = topology::way_to_one_master(picture.system);
        return found;
    }
    for (const Finding& finding : picture.findings)
        if (finding.severity != Severity::info &&
            std::ranges::find(before.findings, finding.code, &Finding::code) == before.findings.end())
            found.push_back({ErrorCode::conflict, finding.message, {}, finding.hint, finding.code});
    return found;
}

// Of the acknowledged writes; and deletes all that it has written. nullopt: not known.
std::optional<int64_t> count_lost(Context& context, const fleet::Node& master, const Client& client) {
    std::set<int64_t> there;
    std::optional<Error> left;
    for (int64_t first = 1; first <= client.last_number(); first += keys_at_once) {
        redis::Request get{"MGET"}, remove{"DEL"};
        for (int64_t number = first; number < first + keys_at_once && number <= client.last_number(); number++)
            get.push_back(client.key(number));
        remove.insert(remove.end(), get.begin() + 1, get.end());
        const Result<redis::Value> values = ask_node(context, master, std::move(get));
        if (!values) return std::nullopt;
        for (size_t i = 0; i < values->elements.size(); i++)
            if (!values->elements[i].text.empty()) there.insert(first + static_cast<int64_t>(i));
        if (const auto removed = ask_node(context, master, std::move(remove)); !removed) left = removed.error();
    }
    if (left)
        context.messages().note(
            fmt::format("keys of the drill are left, and go away by themselves within an hour: {}", left->message));
    return missing(client.answers().numbers, there);
}

}  // namespace

const fleet::Node* master_of(const Look& seen) {
    const std::vector<fleet::Node>& nodes = seen.found.inventory.instances.front().nodes;
    const auto found = std::ranges::find(nodes, seen.pictures.front().master, &fleet::Node::name);
    return found == nodes.end() ? nullptr : &*found;
}

Error no_master(const topology::Picture& picture) {
    return {ErrorCode::refused,
            fmt::format("cannot tell which node of {} is the master", picture.full_name()),
            {},
            "redisctl status",
            "NO_MASTER"};
}

Result<void> judge(Context& context, const Suffered& suffered, Report& report) {
    const interrupt::Patience patience(2);
    const char* one = "a drill is of exactly one";
    Result<Look> now = look_at_one(context, one);
    for (const Deadline end = Deadline::after(as_before_in); now && !end.passed(); now = look_at_one(context, one))
        if (troubles(suffered.before, *now).empty() || !context.loop().pause(Deadline::after(look_once_more_in))) break;
    TRY(now);
    const fleet::Node* master = master_of(*now);
    report.master = now->pictures.front().master;
    report.errors = troubles(suffered.before, *now);
    for (const auto& client : suffered.clients) {
        auto felt = std::ranges::find(report.clients, client->way().name, &Felt::client);
        if (felt == report.clients.end()) {
            report.clients.push_back({client->way().name});
            felt = std::prev(report.clients.end());
            felt->follows = client->way().name != "node";
        }
        const Answers& answers = client->answers();
        const Millis was_away = away(answers, suffered.began, suffered.ended);
        if (client->does() == Client::Does::reads) {
            felt->reads_away_ms = was_away.count();
            continue;
        }
        felt->writes_away_ms = was_away.count();
        felt->acknowledged = static_cast<int64_t>(answers.numbers.size());
        felt->came_back = !is_lost(answers, suffered.ended);
        felt->refusals = answers.refusals;
        if (master != nullptr) felt->lost = count_lost(context, *master, *client);
    }
    if (!suffered.marked || master == nullptr) return {};
    const Result<redis::Value> there = ask_node(context, *master, {"EXISTS", mark});
    report.emptied = there && there->integer == 0;
    return {};
}

void expect(std::vector<Expectation> expected, Report& report) {
    if (expected.empty()) expected.push_back(*read_expectation("lost=0"));
    for (const Expectation& one : expected) {
        const bool holds = std::ranges::all_of(report.clients, [&](const Felt& felt) {
            const std::optional<int64_t> value = one.about == Expectation::About::lost   ? felt.lost
                                                 : one.about == Expectation::About::away ? felt.writes_away_ms
                                                                                         : felt.reads_away_ms;
            return !felt.follows || !felt.writes_away_ms || (value && one.holds(*value));
        });
        report.expected.push_back({one.text, holds});
    }
}

}  // namespace redisctl::drill
