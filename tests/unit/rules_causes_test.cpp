#include "rules/causes.h"
#include "rules/codes/finding_codes.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;

namespace {

InstanceState with_findings(std::vector<Finding> findings) {
    InstanceState state;
    for (const char* name : {"redis-0", "redis-1", "redis-10"}) {
        state.nodes.emplace_back().name = name;
        if (state.nodes.size() > 1) state.nodes.back().master_node = "redis-0";
    }
    state.findings = std::move(findings);
    return state;
}

Finding critical_finding(const char* code, const char* node, const char* message = "", const char* hint = "") {
    return {code, Severity::critical, "redis", node, message, hint};
}

}  // namespace

TEST_CASE("The consequences of a dead master are folded, and those of another dead node are not") {
    const auto summary = rules::summarize_findings(with_findings(
        {critical_finding("NODE_UNREACHABLE", "redis-10"), critical_finding("NO_MASTER", "", "", "fail over"),
         critical_finding("NODE_UNREACHABLE", "redis-0", "refused", "start it"),
         critical_finding("REPLICA_LINK_DOWN", "redis-1"), critical_finding("SENTINEL_DEAD_ADDRESS", "s1")}));
    REQUIRE(summary.size() == 2);
    CHECK(summary[0].code == "NO_MASTER");
    CHECK(summary[0].hint == "fail over\nstart it");
    CHECK(summary[0].folded == std::vector<std::string>{"detail: refused",
                                                        "includes: NODE_UNREACHABLE, "
                                                        "REPLICA_LINK_DOWN, SENTINEL_DEAD_ADDRESS"});
    CHECK(summary[1].node == "redis-10");
}

TEST_CASE("A fact about several nodes is stated once, with the hint for each") {
    const auto summary = rules::summarize_findings(
        with_findings({critical_finding("REPLICA_LINK_DOWN", "redis-1", "redis-1 is down (for 3 s)", "repair 1"),
                       critical_finding("REPLICA_LINK_DOWN", "redis-10", "redis-10 is down (for 4 s)", "repair 10"),
                       critical_finding("REPLICA_LINK_DOWN", "redis-0", "redis-0 is down: wrong password")}));
    REQUIRE(summary.size() == 2);
    CHECK(summary[0].hint == "repair 1\nrepair 10");
    CHECK(summary[0].folded == std::vector<std::string>{"same on: redis-10"});
}

TEST_CASE("A cause takes the severity of its consequence, unless it is over") {
    Finding cause{"WRITES_REFUSED", Severity::warning, "redis", "redis-0", "", ""};
    const Finding consequence = critical_finding("SAVE_FAILED", "redis-0");
    const auto summary = rules::summarize_findings(with_findings({consequence, cause}));
    REQUIRE(summary.size() == 1);
    CHECK(summary[0].severity == Severity::critical);
    cause.severity = Severity::info;
    CHECK(rules::summarize_findings(with_findings({consequence, cause})).size() == 2);
}

TEST_CASE("No code is lost from the summary, and the causes have no cycle") {
    const auto codes = rules::finding_codes();
    for (const auto& first : codes)
        for (const auto& second : codes) {
            if (first.code >= second.code) continue;
            std::string text;
            for (const Finding& finding : rules::summarize_findings(
                     with_findings({critical_finding(std::string(first.code).c_str(), "redis-0"),
                                    critical_finding(std::string(second.code).c_str(), "redis-0")}))) {
                text += finding.code;
                for (const std::string& line : finding.folded) text += line;
            }
            if (text.find(first.code) == std::string::npos || text.find(second.code) == std::string::npos) FAIL(text);
        }
    std::vector<Finding> all;
    for (const auto& one : codes)
        for (const char* node : {"redis-0", "redis-1"})
            all.push_back(critical_finding(std::string(one.code).c_str(), node));
    CHECK(rules::summarize_findings(with_findings(all)).size() < codes.size());
}
