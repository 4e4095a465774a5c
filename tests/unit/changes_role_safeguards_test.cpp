#include "changes/executor/data_safeguard.h"
#include "changes/plan/steps.h"
#include "runner/final_state.h"
#include "tests/unit/stub_instance_client.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

#include <map>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::changes;

namespace {

// Three disconnected replicas, and a plan to keep one of them that takes no precautions, as in an older journal.
struct Replicas : StubInstanceClient {
    struct Node {
        std::string master, replid;
        int keys = 100;
        bool is_linked = false;
        std::string replid2 = {};
    };

    Replicas() {
        plan.to = "kept";
        plan.baseline.replid = "new";
        plan.baseline.keys["db0"] = 100;
        for (const auto& [name, node] : nodes) {
            plan.addresses[name] = {name + ":6379"};
            plan.baseline.run_ids[name] = name;
        }
    }

    std::vector<Answer> ask(std::span<const Ask> asks, Deadline) override {
        std::vector<Answer> answers;
        for (const Ask& one : asks) {
            const Node& node = nodes.at(one.node);
            redis::Value info, word, role;
            info.type = word.type = redis::Value::Type::string;
            word.text = node.master.empty() ? "master" : "slave";
            info.text = fmt::format(
                "# Server\r\nredis_version:7.0.15\r\nrun_id:{}\r\n# Persistence\r\nloading:0\r\n"
                "# Stats\r\nkeyspace_hits:0\r\n# Replication\r\nrole:{}\r\nmaster_host:{}\r\nmaster_port:6379\r\n"
                "master_link_status:{}\r\nmaster_last_io_seconds_ago:0\r\nslave_repl_offset:900\r\n"
                "master_replid:{}\r\nmaster_replid2:{}\r\nmaster_repl_offset:900\r\nsecond_repl_offset:901\r\n"
                "# Keyspace\r\ndb0:keys={},expires=0\r\n",
                one.node, word.text, node.master, node.is_linked ? "up" : "down", node.replid, node.replid2, node.keys);
            role.type = redis::Value::Type::array;
            role.elements = {word};
            answers.emplace_back(std::vector{info, info, info, role});
        }
        return answers;
    }
    Result<void> pause(Millis) override { return {}; }

    std::string why_withheld(const Action& action) {
        const SafeAction safe = safeguard_data(*this, plan, {}, action, false);
        return safe.withheld ? safe.withheld->reason : "";
    }

    Outcome verified_outcome() {
        OperationResult result;
        result.report.outcome = Outcome::done;
        verify_kept_data(*this, plan, result);
        return result.report.outcome;
    }

    std::map<std::string, Node> nodes{{"kept", {"gone", "new"}}, {"copy", {"gone", "new"}}, {"stale", {"gone", "old"}}};
    Plan plan;
};

}  // namespace

TEST_CASE("A stale node is not made a master while the kept node follows it") {
    Replicas replicas;
    const Send detach = send_to("stale", {{"REPLICAOF", "NO", "ONE"}});
    replicas.nodes["copy"].master = "stale";
    CHECK(replicas.why_withheld(detach).empty());
    for (const char* upstream : {"stale", "copy"}) {
        replicas.nodes["kept"].master = upstream;
        CHECK(replicas.why_withheld(detach) == "DATA_AT_RISK");
    }
}

TEST_CASE("A node is neither promoted nor attached while its replica has unsaved data") {
    Replicas replicas;
    CHECK(replicas.why_withheld(Promote{"kept", ""}).empty());
    replicas.nodes["stale"].master = "kept";
    CHECK(replicas.why_withheld(Promote{"kept", ""}) == "DATA_AT_RISK");
    replicas.nodes["stale"].master = "copy";
    CHECK(replicas.why_withheld(send_to("copy", {replicaof("kept", 6379)})) == "DATA_AT_RISK");
}

TEST_CASE("A replica of a running master is promoted only by a hand-over") {
    Replicas replicas;
    replicas.nodes["kept"].is_linked = true;
    CHECK(replicas.why_withheld(Promote{"kept", ""}) == "MASTER_ALIVE");
    replicas.nodes["kept"].master = "copy";
    CHECK(replicas.why_withheld(Promote{"kept", ""}).empty());
    replicas.nodes["copy"].master.clear();
    CHECK(replicas.why_withheld(Promote{"kept", ""}) == "MASTER_ALIVE");
    add_step(replicas.plan, "catch-up", "", "", CatchUp{"copy", "kept"});
    CHECK(replicas.why_withheld(Promote{"kept", ""}).empty());
}

TEST_CASE("A repair is done only if the kept node still has its history or its keys") {
    Replicas replicas;
    replicas.nodes["kept"] = {"", "promoted", 100, false, "new"};
    CHECK(replicas.verified_outcome() == Outcome::done);
    replicas.nodes["kept"].replid2 = "old";
    CHECK(replicas.verified_outcome() == Outcome::incomplete);
    replicas.nodes["kept"].replid2.clear();
    CHECK(replicas.verified_outcome() == Outcome::done);
    replicas.nodes["kept"].keys = 1;
    CHECK(replicas.verified_outcome() == Outcome::incomplete);
}

TEST_CASE("A second master that falls silent still contradicts a finished switch") {
    struct HangingOldMaster : Replicas {
        std::vector<Answer> ask(std::span<const Ask> asks, Deadline deadline) override {
            std::vector<Answer> answers = Replicas::ask(asks, deadline);
            for (size_t i = 0; i < asks.size(); i++)
                if (pauses > 0 && asks[i].node == "old") answers[i] = fail(ErrorCode::timeout, "no answer");
            return answers;
        }
        Result<void> pause(Millis) override {
            if (++pauses > 1) return fail(ErrorCode::interrupted, "two observations are enough");
            return {};
        }
        int pauses = 0;
    } client;
    client.nodes["kept"].master = client.nodes["old"].master = "";
    client.plan.from = "old";
    Report report;
    report.outcome = Outcome::done;
    report.committed = true;
    CHECK(observe_final_state(client, client.plan, report).two_masters);
    CHECK(report.outcome == Outcome::incomplete);
}
