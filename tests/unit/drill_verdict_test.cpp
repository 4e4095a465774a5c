#include "drill/outcome.h"
#include "drill/record.h"
#include "drill/verdict.h"

#include <doctest/doctest.h>

#include <string>

using namespace redisctl;
using namespace redisctl::drill;

namespace {

TimePoint at(int64_t ms) {
    return TimePoint(Millis(1'000'000 + ms));
}

// An answer every 10 ms, but for a time.
Answers answers_without(int64_t from, int64_t until, int64_t end = 10'000) {
    Answers answers;
    for (int64_t ms = 0; ms <= end; ms += 10)
        if (ms <= from || ms >= until) answers.times.push_back(at(ms));
    return answers;
}

Report report_with(std::string client, int64_t away, int64_t lost) {
    Report report;
    report.id = "now";
    report.fault = "kill";
    report.instance = "redis";
    ClientImpact impact;
    impact.client = std::move(client);
    impact.writes_away_ms = away;
    impact.lost = lost;
    report.clients = {impact};
    return report;
}

}  // namespace

TEST_CASE("A client was away for its longest time without an answer after the fault") {
    CHECK(away(answers_without(3'000, 7'500), at(3'000), at(10'000)) == Millis(4'500));
    CHECK(away(answers_without(0, 0), at(3'000), at(10'000)) == Millis(0));
    CHECK(away({}, at(3'000), at(10'000)) == Millis(7'000));
}

TEST_CASE("It was away from its last answer on, also where that came before the fault") {
    CHECK(away(answers_without(2'900, 7'500), at(3'000), at(10'000)) == Millis(4'600));
    CHECK(away(answers_without(1'000, 2'900), at(3'000), at(10'000)) == Millis(0));
    CHECK(away(answers_without(2'900, 20'000), at(3'000), at(10'000)) == Millis(7'100));
}

TEST_CASE("What was usual before the fault is nobody's fault") {
    Answers slow;
    for (int64_t ms = 0; ms <= 10'000; ms += 400) slow.times.push_back(at(ms));
    CHECK(away(slow, at(4'000), at(10'000)) == Millis(0));
    for (int64_t ms = 10'600; ms <= 15'000; ms += 400) slow.times.push_back(at(ms));
    CHECK(away(slow, at(4'000), at(15'000)) == Millis(600));
}

TEST_CASE("A client that had no answer for a second at the end did not come back") {
    CHECK(is_lost(answers_without(5'000, 20'000), at(10'000)));
    CHECK(!is_lost(answers_without(5'000, 6'000), at(10'000)));
    CHECK(is_lost({}, at(10'000)));
}

TEST_CASE("Lost is what was acknowledged and is not there") {
    CHECK(missing({1, 2, 4}, {1, 2, 3, 4}) == 0);
    CHECK(missing({1, 2, 4}, {2, 3}) == 2);
}

TEST_CASE("Two masters count from the second promotion until one of them is a replica") {
    const std::vector<RoleSeen> seen{{at(0), "a", "master"},     {at(0), "b", "replica"},
                                     {at(1'000), "a", ""},       {at(3'000), "b", "master"},
                                     {at(5'000), "a", "master"}, {at(15'000), "a", "replica"}};
    CHECK(two_masters(seen, at(20'000)) == Millis(10'000));
    CHECK(two_masters({seen.begin(), seen.end() - 1}, at(20'000)) == Millis(15'000));
    CHECK(two_masters({}, at(20'000)) == Millis(0));
}

TEST_CASE("An expectation is a name, a sign and a limit") {
    const auto away = read_expectation("away<=10s");
    REQUIRE(away);
    CHECK(away->holds(10'000));
    CHECK(!away->holds(10'001));
    const auto lost = read_expectation("LOST=0");
    REQUIRE(lost);
    CHECK(lost->holds(0));
    CHECK(!lost->holds(1));
    const auto reads = read_expectation("readsAway<1s");
    REQUIRE(reads);
    CHECK(!reads->holds(1'000));
    for (const char* text : {"", "away", "away<=", "away<=soon", "lost=-1", "lost=few", "gone=0", "=0", "away>=1s"})
        CHECK_MESSAGE(!read_expectation(text), text);
}

TEST_CASE("A drill is compared with the last one that had the same fault of the same instance") {
    Report now = report_with("sentinel", 9'000, 0);
    Report other = report_with("sentinel", 1'000, 0), last = report_with("sentinel", 6'000, 3);
    other.fault = "hang";
    last.id = "last";
    compare(now, {other, last});
    CHECK(now.compared_with == "last");
    CHECK(now.worse == std::vector<std::string>{"sentinel: write downtime 9.0 s (previously 6.0 s)"});
    CHECK(now.better == std::vector<std::string>{"sentinel: 0 writes lost (previously 3)"});
    Report same = report_with("sentinel", 6'300, 3);
    compare(same, {last});
    CHECK((same.worse.empty() && same.better.empty()));
}

TEST_CASE("Neither another system of the same name is a measure, nor a drill that left this one ill") {
    Report now = report_with("sentinel", 9'000, 0), other = now, ill = now, last = now;
    now.hosts = {"db1:6379", "db2:6379"};
    other.hosts = {"cache1:6379"};
    ill.errors.emplace_back();
    last.hosts = {"db2:6379", "db3:6379"};
    last.id = "last";
    compare(now, {other, ill, last});
    CHECK(now.compared_with == "last");
}

TEST_CASE("A few lost writes more are chance, the first one is not") {
    Report last = report_with("node", 6'000, 714);
    last.id = "last";
    Report same = report_with("node", 6'000, 731), more = report_with("node", 6'000, 1'400);
    compare(same, {last});
    compare(more, {last});
    CHECK(same.worse.empty());
    CHECK(more.worse == std::vector<std::string>{"node: 1400 writes lost (previously 714)"});
    Report first = report_with("node", 6'000, 1);
    compare(first, {report_with("node", 6'000, 0)});
    CHECK(first.worse.size() == 1);
}

TEST_CASE("Nothing may be lost, unless an expectation says how much") {
    Report report = report_with("sentinel", 6'000, 3);
    expect({*read_expectation("away<=10s")}, report);
    REQUIRE(report.expected.size() == 2);
    CHECK((report.expected[0].holds && !report.expected[1].holds));
    report.expected.clear();
    expect({*read_expectation("lost<=5")}, report);
    REQUIRE(report.expected.size() == 1);
    CHECK(report.expected[0].holds);
}

TEST_CASE("A client is back with the answer that ends its longest time without one") {
    CHECK(back_at(answers_without(5'000, 7'000), at(4'000), at(10'000)) == at(7'000));
    CHECK(!back_at(answers_without(5'000, 20'000), at(4'000), at(10'000)));
    CHECK(!back_at(answers_without(0, 0), at(4'000), at(10'000)));
}

TEST_CASE("There is no master from when the last one went") {
    std::vector<RoleSeen> seen{{at(0), "b", "replica"}, {at(0), "a", "master"}};
    CHECK(!masterless_since(seen));
    seen.push_back({at(1'000), "a", ""});
    seen.push_back({at(2'000), "b", ""});
    CHECK(masterless_since(seen) == at(1'000));
    seen.push_back({at(3'000), "b", "master"});
    CHECK(!masterless_since(seen));
}
