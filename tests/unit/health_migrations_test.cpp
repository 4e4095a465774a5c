#include "changes/plan/steps.h"
#include "health/migrations.h"
#include "session/migration_journals.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;

namespace {

// The nodes old and old-replica are migrated to new.
struct ExplainedMigration {
    explicit ExplainedMigration(const char* command) {
        plan.command = command;
        plan.new_nodes = {"new"};
        plan.others = {"old", "old-replica"};
        NodeState& old = state.nodes.emplace_back();
        old.name = "old";
        old.view = redis::NodeView{};
        old.view->role = redis::Role::replica;
    }
    void add(const char* code, const char* node, const char* hint) {
        state.findings.push_back({code, Severity::critical, "redis", node, "", hint});
    }
    std::vector<std::string> explained() {
        health::explain_migration(plan, state);
        std::vector<std::string> lines;
        lines.reserve(state.findings.size());
        for (const Finding& finding : state.findings) lines.push_back(finding.code + ":" + finding.hint);
        return lines;
    }

    changes::Plan plan;
    InstanceState state;
};

}  // namespace

TEST_CASE("During a migration only the hints that would break it are removed") {
    ExplainedMigration one(migrate::switch_command);
    one.plan.from = "old";
    one.plan.to = "new";
    one.add("SAVE_FAILED", "old", "redisctl bgsave");
    one.add("ORPHAN", "old", "redisctl heal");
    one.add("NO_MASTER", "", "redisctl failover --emergency");
    one.add("CANDIDATE_DIFFERS", "old-replica", "redisctl config set replica-priority 100");
    one.add("LINK_MISCONFIGURED", "new", "redisctl config set masterauth --value-file FILE");
    const std::vector<std::string> lines = one.explained();
    REQUIRE(lines.front().starts_with("MIGRATION_UNDER_WAY"));
    CHECK(std::vector(lines.begin() + 1, lines.end()) ==
          std::vector<std::string>{"SAVE_FAILED:redisctl bgsave", "ORPHAN:", "NO_MASTER:", "CANDIDATE_DIFFERS:",
                                   "LINK_MISCONFIGURED:redisctl config set masterauth --value-file FILE"});
}

TEST_CASE("During a migration the wording of a hint decides nothing") {
    ExplainedMigration one(migrate::switch_command);
    one.plan.from = "old";
    one.plan.to = "new";
    one.add("SAVE_FAILED", "old", "free some space; redisctl heal does not help");
    one.add("ORPHAN", "old", "renamed-program heal");
    one.add("REPLICA_OF_REPLICA", "new", "renamed-program heal");
    one.state.findings.back().hint_command = "heal";
    const std::vector<std::string> lines = one.explained();
    CHECK(std::vector(lines.begin() + 1, lines.end()) ==
          std::vector<std::string>{"SAVE_FAILED:free some space; redisctl heal does not help",
                                   "ORPHAN:", "REPLICA_OF_REPLICA:"});
}

TEST_CASE("The old instance of a finished migration is not critical for being read-only") {
    ExplainedMigration one(migrate::finish_command);
    one.plan.master = "new";
    changes::add_step(one.plan, "let-go", "", "old", changes::Wait{});
    one.add("NO_MASTER", "", "redisctl heal");
    one.add("REPLICA_LINK_DOWN", "old", "");
    CHECK(one.explained().front() == "NO_MASTER:redisctl heal");
    one.state.nodes.front().view->master_host = redis::parking_host;
    one.state.nodes.front().view->master_port = redis::parking_port;
    CHECK(one.explained() == std::vector<std::string>{"MIGRATION_FINISHED:"});
    CHECK(one.state.health == model::Health::degraded);
}
