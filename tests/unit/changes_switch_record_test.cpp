#include "changes/executor/switch_record.h"
#include "changes/plan/steps.h"
#include "fleet/abandoned.h"
#include "redis/connection.h"

#include <doctest/doctest.h>

using namespace redisctl;
using namespace redisctl::changes;

namespace {

Plan plan_that_changes_priority(const std::string& before) {
    Plan plan;
    plan.to = "a";
    plan.baseline.run_ids = {{"a", "run-a"}, {"b", "run-b"}};
    plan.addresses = {{"a", {"10.0.0.2:6379"}}, {"b", {"10.0.0.3:6379"}}};
    add_step(plan, "prefer", "", "b", send_to("b", {config_set("replica-priority", "0")})).undo = {
        send_to("b", {config_set("replica-priority", before), config_set("tls-replication", "no")})};
    return plan;
}

std::string restored_value(const std::string& record, const std::string& host, const std::string& run_id,
                           const std::string& name, const std::string& current) {
    fleet::Node node;
    node.address = {host, 6379};
    const std::vector<Leftover> found = find_leftovers(node, run_id, {{name, current}}, parse_switch_record(record));
    return found.empty() ? "none" : found.front().back;
}

}  // namespace

TEST_CASE("A recorded setting is found by the run ID, or after a restart by the address") {
    const std::string text = switch_record_text(plan_that_changes_priority("10"), "redisctl:3f9c1a02b7d4", "");
    CHECK(parse_switch_record(text)->operation() == "3f9c1a02b7d4");
    CHECK(parse_switch_record(text)->settings.size() == 1);
    CHECK(restored_value(text, "another-name", "run-b", "replica-priority", "0") == "10");
    CHECK(restored_value(text, "10.0.0.3", "restarted", "replica-priority", "0") == "10");
    CHECK(restored_value(text, "10.0.0.3", "run-b", "replica-priority", "10") == "none");
    CHECK(restored_value(text, "10.0.0.2", "run-a", "replica-priority", "0") == "none");
}

TEST_CASE("A later switch keeps the value that an interrupted one had recorded") {
    const std::string first = switch_record_text(plan_that_changes_priority("10"), "redisctl:one", "");
    const std::string second = switch_record_text(plan_that_changes_priority("0"), "redisctl:two", first);
    CHECK(restored_value(second, "10.0.0.3", "run-b", "replica-priority", "0") == "10");
}

TEST_CASE("A fence is a leftover without a record too") {
    CHECK(restored_value("", "10.0.0.1", "run-m", "min-replicas-to-write", "1000") == "0");
    CHECK(restored_value("", "10.0.0.1", "run-m", "min-replicas-to-write", "1") == "none");
}

TEST_CASE("Version 1 of the switch record is read, and other text is not") {
    const std::string stored =
        R"({"version":1,"connection":"redisctl:one","to":{"runId":"run-a","addresses":[]},"inherited":[],)"
        R"("settings":[{"node":{"runId":"run-m","addresses":[]},"name":"min-replicas-to-write","before":"1"}]})";
    CHECK(restored_value(stored, "10.0.0.1", "run-m", "min-replicas-to-write", "2") == "1");
    for (const std::string& text : {std::string("1"), std::string(R"({"version":2,"connection":"redisctl:one"})"),
                                    std::string(R"({"version":1,"connection":"shop"})"), std::string(100'000, '[')})
        CHECK_FALSE(parse_switch_record(text));
}

TEST_CASE("A command counts as a change unless it is known to be harmless") {
    CHECK(redis::may_change({"SENTINEL", "FAILOVER", "mymaster"}));
    CHECK(redis::may_change({"CONFIG", "SET", "replica-priority", "0"}));
    CHECK(redis::may_change({"SET", "redisctl:lock", "holder"}));
    CHECK(redis::may_change({"A-FUTURE-COMMAND"}));
    CHECK_FALSE(redis::may_change({"SENTINEL", "MASTER", "mymaster"}));
    CHECK_FALSE(redis::may_change(probe_words("redisctl:probe:3f9c1a02b7d4")));
}

TEST_CASE("An abandoned connection is killed before each batch until the server confirms it") {
    using Type = redis::Value::Type;
    fleet::AbandonedConnections abandoned;
    abandoned.add("m", 7);
    const std::vector<redis::Request> kills = abandoned.kills("m");
    CHECK(kills == std::vector<redis::Request>{{"CLIENT", "KILL", "ID", "7"}});
    CHECK(abandoned.kills("a").empty());
    abandoned.confirm("m", kills, std::vector<redis::Value>{{Type::error, "BUSY Redis is busy", 0, {}}});
    CHECK(abandoned.has("m"));
    abandoned.confirm("m", kills, std::vector<redis::Value>{{Type::integer, "", 0, {}}});
    CHECK_FALSE(abandoned.has("m"));
}
