#include "base/sha256.h"
#include "rules/links/link_findings.h"
#include "rules/links/links.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>

using namespace redisctl;
using namespace redisctl::testing;
using rules::Layer;

namespace {

// Three pods that log in to each other with one password. The link of redis-1 is down.
struct LinkDown : HealthyInstance {
    LinkDown() {
        world.view("redis-1").link_up = false;
        renew();
        for (NodeState& one : state.nodes) {
            one.settings =
                redis::InfoFields{{"port", "6379"}, {"repl-timeout", "60"}, {"repl-ping-replica-period", "10"}};
            one.link_password = Secret("right");
            redis::AclUser& user = (*one.users)["default"];
            user.no_password = false;
            user.password_hashes = {sha256_of("right")};
            user.selectors = {{"+@all"}};
            one.commands["psync"].exists = true;
        }
    }
    rules::LinkFault fault() const { return *rules::diagnose(state, rules::links_of(state).front()); }
};

}  // namespace

TEST_CASE("Without evidence the cause of a broken link is unknown, and the hint names the log") {
    const rules::LinkFault fault = LinkDown().fault();
    CHECK(fault.layer == Layer::unknown);
    CHECK(fault.fix.starts_with("kubectl logs redis-1 -c redis "));
}

TEST_CASE("A replica that awaits an RDB is not resyncing unless its master lists it as waiting") {
    LinkDown it;
    it.world.view("redis-1").awaits_rdb = true;
    it.renew();
    CHECK(rules::links_of(it.state).front().is_broken());
    it.world.view("redis-0").replicas.front().state = "wait_bgsave";
    it.renew();
    CHECK(it.node("redis-1").view->is_resyncing);
    CHECK(rules::links_of(it.state).front().state == rules::LinkState::resyncing);
}

TEST_CASE("A pod that has just started is not blamed on DNS") {
    LinkDown it;
    it.world.view("redis-1").master_host = "redis-0.redis-headless.default.svc.cluster.local";
    it.renew();
    it.node("redis-1").log = {"Unable to connect to MASTER: Name or service not known"};
    it.node("redis-0").info = {{"uptime_in_seconds", "3600"}};
    CHECK(it.fault().setting == "replicaof");
    it.node("redis-0").info = {{"uptime_in_seconds", "5"}};
    CHECK(it.fault().fix.starts_with("redisctl wait --for healthy"));
}

TEST_CASE("The first layer that fails is reported") {
    LinkDown it;
    (*it.node("redis-1").settings)["repl-timeout"] = "5";
    CHECK(it.fault().setting == "repl-timeout");
    it.node("redis-0").users->at("default").selectors = {{"+@all -psync"}};
    CHECK(it.fault().why == "the ACL user default lacks +psync on redis-0");
    it.node("redis-1").link_password = Secret("wrong");
    CHECK(it.fault().setting == "masterauth");
    (*it.node("redis-1").settings)["tls-replication"] = "yes";
    CHECK(it.fault().setting == "tls-replication");
    (*it.node("redis-0").settings)["bind"] = "127.0.0.1 -::1";
    CHECK(it.fault().setting == "bind");
}

TEST_CASE("A rollout that turns TLS on is awaited, and no setting is changed back") {
    LinkDown it;
    (*it.node("redis-1").settings)["tls-port"] = "6379";
    (*it.node("redis-1").settings)["tls-ca-cert-file"] = "/certs/ca.crt";
    CHECK(it.fault().setting != "tls-port");
    it.node("redis-0").outdated = true;
    CHECK(it.fault().setting == "tls-port");
    CHECK(it.fault().fix.find("wait") != std::string::npos);
    CHECK(it.fault().fix.find("config set") == std::string::npos);
}

TEST_CASE("A pod's log is evidence too") {
    LinkDown it;
    it.node("redis-1").log = {
        "1:S # Opening the temp file needed for MASTER <-> REPLICA synchronization: Permission denied"};
    CHECK(it.fault().layer == Layer::disk);
    CHECK(it.fault().why.ends_with("Permission denied"));
}

TEST_CASE("The output buffer is blamed only if the writes can fill it") {
    LinkDown it;
    it.node("redis-0").info["sync_full"] = "9";
    (*it.node("redis-0").settings)["client-output-buffer-limit"] = "normal 0 0 0 slave 1048576 0 0";
    it.node("redis-0").write_rate = 1000;
    CHECK(it.fault().layer == Layer::unknown);
    it.node("redis-0").write_rate = 2'000'000;
    CHECK(it.fault().setting == "client-output-buffer-limit");
}

TEST_CASE("A setting that differs from the other nodes is a lead, not a cause") {
    LinkDown it;
    for (NodeState& one : it.state.nodes) (*one.settings)["bind-source-addr"] = "";
    (*it.node("redis-1").settings)["bind-source-addr"] = "10.9.9.9";
    CHECK(it.fault().layer == Layer::unknown);
    CHECK(it.fault().why.ends_with("the bind-source-addr setting of redis-1 differs from that of the other nodes"));
}

TEST_CASE("Each node has a standby link as a replica and as a master") {
    const HealthyInstance it;
    std::string pairs;
    for (const rules::Link& link : rules::links_of(it.state))
        if (link.state == rules::LinkState::standby)
            pairs += link.from.name().substr(6) + link.to.name().substr(6) + " ";
    CHECK(pairs == "01 02 12 21 ");
}

TEST_CASE("A certificate that is only for servers fails when a replica presents it") {
    LinkDown it;
    for (NodeState& one : it.state.nodes) {
        one.settings = redis::InfoFields{{"tls-port", "6379"}, {"tls-replication", "yes"}};
        one.certificate = net::Validity{0, INT64_MAX, one.name != "redis-1"};
    }
    CHECK(it.fault().setting == "tls-cert-file");
    (*it.node("redis-0").settings)["tls-auth-clients"] = "no";
    CHECK(it.fault().layer == Layer::unknown);
}

TEST_CASE("Full resyncs that never reach the transfer make the replica's directory a lead") {
    LinkDown it;
    it.node("redis-1").settings->insert({{"dir", "/data"}, {"repl-diskless-load", "disabled"}});
    CHECK(it.fault().fix.find("writable") == std::string::npos);
    it.node("redis-0").info["sync_full"] = "9";
    CHECK(it.fault().layer == Layer::unknown);
    CHECK(it.fault().why.find("writable") == std::string::npos);
    CHECK(it.fault().fix.ends_with("make /data writable on redis-1"));
    it.node("redis-0").info["sync_full"] = "1";  // Redis 8, where the RDB channel is never opened
    it.node("redis-0").info["sync_partial_err"] = "3";
    CHECK(it.fault().fix.ends_with("make /data writable on redis-1"));
    (*it.node("redis-1").settings)["repl-diskless-load"] = "swapdb";
    CHECK(it.fault().fix.find("writable") == std::string::npos);
}

TEST_CASE("repl-timeout is blamed only when attempts have had the time to fail") {
    LinkDown it;
    it.node("redis-0").info = {{"sync_full", "9"}, {"rdb_last_bgsave_time_sec", "70"}};
    it.state.nodes[1].view->link_down_seconds = 30;
    CHECK(it.fault().layer == Layer::unknown);
    it.state.nodes[1].view->link_down_seconds = 300;
    CHECK(it.fault().setting == "repl-timeout");
}

TEST_CASE("The fix of rdb-key-save-delay also ends the running save") {
    LinkDown it;
    (*it.node("redis-0").settings)["rdb-key-save-delay"] = "60000000";
    it.node("redis-0").info["db0"] = "keys=10,expires=0,avg_ttl=0";
    CHECK(it.fault().fix.ends_with("send SIGUSR1 to the child process of redis-0"));
}

TEST_CASE("The Sentinels have to forget a replica that announced the master's address") {
    HealthyInstance it(bitnami_sentinel(3));
    ProcessState& replica = it.node("redis-node-1");
    replica.announced = model::AnnouncedAddress::other_process;
    (*replica.settings)["replica-announce-ip"] = "10.9.9.9";
    const auto fix = [&] {
        for (const auto& [link, fault] : rules::faulty_links(it.state))
            if (fault.setting == "replica-announce-ip") return fault.fix;
        return std::string();
    };
    CHECK(fix().find("SENTINEL RESET") == std::string::npos);
    (*replica.settings)["replica-announce-ip"] = it.state.nodes[0].address.host;
    CHECK(fix().find(R"(send "SENTINEL RESET mymaster" to redis-node-0/sentinel, )") != std::string::npos);
    CHECK(fix().ends_with(R"(if redis-node-0 replicates from itself, send it "REPLICAOF NO ONE")"));
}

TEST_CASE("A link that recovers before its diagnosis is not blamed on a fault in the log") {
    LinkDown it;
    std::vector<Finding> findings{*finding(it.state, "REPLICA_LINK_DOWN")};
    SUBCASE("it is up") {
        it.world.view("redis-1").link_up = true;
    }
    SUBCASE("it is resyncing") {
        it.world.view("redis-1").awaits_rdb = true;
        it.world.view("redis-0").replicas.front().state = "wait_bgsave";
    }
    it.renew();
    rules::explain_link_findings(it.state, rules::faulty_links(it.state), findings);
    CHECK(rules::has_reconnected(rules::links_of(it.state), findings.front()));
    CHECK(findings.front().hint.contains("\nredisctl replication-info"));
    CHECK_FALSE(findings.front().hint.contains("kubectl logs"));
}

TEST_CASE("Only a link that has just gone down, or whose replica has just started, may be reconnecting") {
    LinkDown it;
    const auto advises_to_wait = [&] { return it.fault().fix.contains("redisctl replication-info"); };
    it.node("redis-1").view->link_down_seconds.reset();
    it.node("redis-1").info = {{"uptime_in_seconds", "3600"}};
    CHECK_FALSE(advises_to_wait());
    it.node("redis-1").info = {{"uptime_in_seconds", "0"}};
    CHECK(advises_to_wait());
    it.node("redis-1").info = {{"uptime_in_seconds", "3600"}};
    it.node("redis-1").view->link_down_seconds = 1;
    CHECK(advises_to_wait());
    it.node("redis-1").view->link_down_seconds = 60;
    CHECK_FALSE(advises_to_wait());
}

TEST_CASE("A finding that no fault explains names the log to read") {
    const LinkDown it;
    std::vector<Finding> findings{*finding(it.state, "REPLICA_LINK_DOWN")};
    rules::explain_link_findings(it.state, {}, findings);
    CHECK(findings.front().hint.starts_with("kubectl logs redis-1 -c redis "));
}
