#include "promotion/checks/emergency_checks.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::failover;
using namespace redisctl::testing;

namespace {

// The master is silent and its replicas have noticed.
struct DeadMaster : HealthyInstance {
    explicit DeadMaster(fleet::Listed listed = sb_replica()) : HealthyInstance(std::move(listed)) {
        silence("redis-0");
        for (const char* name : {"redis-1", "redis-2"}) {
            view(name).link_up = false;
            view(name).link_down_seconds = 5;
            view(name).last_io_seconds.reset();
        }
    }
};

std::vector<std::string> heard(const InstanceState& state) {
    std::vector<std::string> lines;
    const std::map<SaysDead, std::string> words{
        {SaysDead::yes, "yes"}, {SaysDead::no, "no"}, {SaysDead::unknown, "unknown"}};
    for (const Evidence& one : hear_evidence(state))
        lines.push_back(one.witness + " " + words.at(one.says_dead) + ": " + one.sentence);
    return lines;
}

std::vector<std::string> refusals(const InstanceState& state, const SwitchOptions& options = {},
                                  const std::string& target = "redis-1") {
    const auto checks = emergency_checks(state, options, target);
    REQUIRE(checks);
    std::vector<std::string> names;
    for (const Check& check : *checks)
        if (refuses(check)) names.push_back(check.name + " " + check.value);
    return names;
}

using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("A dead master: every witness is heard, and nothing refuses") {
    DeadMaster world;
    CHECK(world.state.masters.current == "redis-0");
    CHECK(heard(world.state) == Lines{"redisctl yes: redis-0 does not respond: no connection in time",
                                      "redis-1 yes: its link to the master has been down for 5 s",
                                      "redis-2 yes: its link to the master has been down for 5 s",
                                      "pod/redis-0 unknown: its last reported state is Running and Ready",
                                      "k8s-node/n1 unknown: it is Ready: its kubelet is posting status"});
    CHECK(refusals(world.state).empty());
}

TEST_CASE("We are merely cut off: a replica that hears the master refuses for it") {
    DeadMaster world;
    world.view("redis-2").link_up = true;
    world.view("redis-2").last_io_seconds = 2;
    CHECK(heard(world.state)[2] == "redis-2 no: its link is up, and it last received data from the master 2 s ago");
    CHECK(refusals(world.state) ==
          Lines{"witness-alive redis-2: its link is up, and it last received data from the master 2 s ago"});
}

TEST_CASE("Our word alone is not enough") {
    DeadMaster world;
    for (const char* name : {"redis-1", "redis-2"}) {
        world.view(name).link_up = true;
        world.view(name).last_io_seconds = 3;
    }
    CHECK(heard(world.state)[1] ==
          "redis-1 unknown: its link is up, but it has received nothing from the master for 3 s");
    CHECK(refusals(world.state) ==
          Lines{"witness-alive redis-1: its link is up, and it last received data from the master 3 s ago"});
    for (const char* name : {"redis-1", "redis-2"}) world.view(name).last_io_seconds = 12;  // a ping is overdue
    CHECK(refusals(world.state).empty());
    for (const char* name : {"redis-1", "redis-2"}) world.view(name).link_up.reset();
    CHECK(refusals(world.state) == Lines{"witness-dead none"});
    CHECK(heard(world.state)[1] == "redis-1 unknown: it does not report when it last received data from the master");
}

TEST_CASE("A master that answers is switched in peace") {
    HealthyInstance world;
    CHECK(
        refusals(world.state) ==
        Lines{
            "master-answers it responds as a master",
            "witness-alive redisctl: redis-0 responds as a master; redis-1: its link is up, and it last received data "
            "from the master 1 s ago; redis-2: its link is up, and it last received data from the master 1 s ago"});
}

TEST_CASE("What a master's answer is worth") {
    struct Case {
        Error error;
        const char* expected;
    };
    const std::vector<Case> cases = {
        {{ErrorCode::unreachable, "the connection was refused", {}, {}, {}},
         "yes: redis-0 does not respond: the connection was refused"},
        {{ErrorCode::timeout, "no answer", {}, {}, "NO_ANSWER"}, "yes: redis-0 does not respond: no answer"},
        {{ErrorCode::unauthenticated, "the node rejected the password", {}, {}, "WRONGPASS"},
         "no: redis-0 responds: the node rejected the password"},
        {{ErrorCode::forbidden, "the node does not permit INFO", {}, {}, "NOPERM"},
         "no: redis-0 responds: the node does not permit INFO"},
        {{ErrorCode::forbidden, "we may not create pods/portforward", {}, {}, {}},
         "unknown: redis-0 could not be queried: we may not create pods/portforward"},
        {{ErrorCode::server, "the node is busy with a script", {}, {}, "BUSY"},
         "unknown: redis-0 responds but does not serve clients: the node is busy with a script"},
        {{ErrorCode::server, "the node is loading", {}, {}, "LOADING"},
         "unknown: redis-0 responds but does not serve clients: the node is loading"},
    };
    for (const Case& one : cases) {
        DeadMaster world;
        world.node("redis-0").view = fail(one.error);
        CHECK(heard(world.state).front() == std::string("redisctl ") + one.expected);
    }
    HealthyInstance world;
    world.view("redis-0").loading = true;
    CHECK(heard(world.state).front() == "redisctl unknown: redis-0 is loading its data");
}

TEST_CASE("Kubernetes can say that a pod is gone, never that it lives") {
    DeadMaster world;
    world.state.nodes[0].not_running =
        Error{ErrorCode::unreachable, "pod default/redis-0 is Pending", {}, {}, "NOT_RUNNING"};
    kube::K8sNode machine;
    machine.ready = "Unknown";
    world.state.kubernetes->k8s_nodes.at("n1") = machine;
    auto lines = heard(world.state);
    CHECK(lines[3] == "pod/redis-0 yes: pod default/redis-0 is Pending");
    CHECK(lines[4] == "k8s-node/n1 unknown: it is not Ready, but its containers may still be running");
    world.state.kubernetes->k8s_nodes.at("n1") = fail(ErrorCode::forbidden, "we may not get nodes");
    CHECK(heard(world.state)[4] == "k8s-node/n1 unknown: we may not get nodes");
}

TEST_CASE("A master that no pod is any more can be replaced") {
    auto listed = sb_replica();
    HealthyInstance world(std::move(listed));
    // The pod is gone, and with it its name: the replicas still follow its address.
    fleet::Instance& instance = world.world.instance();
    instance.nodes.erase(instance.nodes.begin());
    world.world.answers().nodes.erase(world.world.answers().nodes.begin());
    world.renew();
    for (const char* name : {"redis-1", "redis-2"}) world.view(name).link_up = false;
    CHECK(world.state.masters.current == "10.0.1.0:6379");
    CHECK(heard(world.state) == Lines{"redisctl yes: no pod of default/redis has the address 10.0.1.0:6379",
                                      "redis-1 yes: its link to the master is down",
                                      "redis-2 yes: its link to the master is down"});
    CHECK(refusals(world.state).empty());
}

TEST_CASE("Sentinels are witnesses, and their systems are left to them") {
    DeadMaster world(sb_replica());
    SentinelState sentinel;
    sentinel.name = "redis-sentinel-0";
    sentinel.master_node = "redis-0";
    sentinel.view = redis::SentinelView{};
    sentinel.details = fail(ErrorCode::timeout, "no reply");
    sentinel.master.emplace();
    const auto says = [&](const std::string& flags) {
        sentinel.master->flags = flags;
        world.state.sentinels = {sentinel};
        return heard(world.state)[3];
    };
    CHECK(says("master,s_down,o_down") == "redis-sentinel-0 yes: it reports the flags master,s_down,o_down");
    sentinel.master->link.is_disconnected = true;
    CHECK(says("master").starts_with("redis-sentinel-0 unknown: "));
    sentinel.master->link.is_disconnected = false;
    sentinel.master->ping_age_ms = 5'000;  // it is in tilt
    CHECK(says("master") ==
          "redis-sentinel-0 unknown: it reports the flags master, but has had no response from the master for 5 s");
    sentinel.master->ping_age_ms = 1'100;
    CHECK(says("master") == "redis-sentinel-0 no: it reports no problem (flags: master)");
    CHECK(refusals(world.state) == Lines{"witness-alive redis-sentinel-0: it reports no problem (flags: master)",
                                         "sentinels-silent redis-sentinel-0: no reply"});
    sentinel.master_node = "redis-2";
    CHECK(says("master") == "redis-sentinel-0 unknown: it reports redis-2 as the master");
    sentinel.master.reset();
    world.state.sentinels = {sentinel};
    CHECK(heard(world.state)[3] == "redis-sentinel-0 unknown: it is not monitoring this instance's master");
}

TEST_CASE("What else stands in the way of an emergency") {
    struct Case {
        std::function<void(HealthyInstance&)> spoil;
        Lines expected;
    };
    const std::vector<Case> cases = {
        {[](auto& w) { w.view("redis-1").is_resyncing = true; }, {"target-sync running"}},
        {[](auto& w) { w.view("redis-1").loading = true; }, {"target-loading loading"}},
        {[](auto& w) { w.view("redis-1").priority = 0; }, {"target-priority 0"}},
        {[](auto& w) { w.view("redis-2").replid = history_b; },
         {"history the replicas have different histories: aaaaaaaa, bbbbbbbb"}},
        {[](auto& w) { w.node("redis-1").abilities["replicaof"] = model::Ability::missing; },
         {"commands renamed or disabled: replicaof"}},
        {[](auto& w) { w.node("redis-2").connections->operations = {"redisctl:0123456789ab"}; },
         {"other-redisctl redisctl:0123456789ab"}},
        {[](auto& w) { w.view("redis-2").mode = "cluster"; }, {"cluster-mode redis-2"}},
        {[](auto& w) { w.state.kubernetes->reviews[0].permission = kube::Permission::denied; },
         {"permissions denied: patch services redis"}},
        // An emergency lowers it itself.
        {[](auto& w) { (*w.node("redis-1").settings)["min-replicas-to-write"] = "2"; }, {}},
    };
    for (const Case& one : cases) {
        DeadMaster world;
        one.spoil(world);
        CHECK(refusals(world.state) == one.expected);
    }
    DeadMaster world;
    world.view("redis-2").replid = history_b;
    SwitchOptions options;
    options.promote = "redis-1";
    CHECK(refusals(world.state, options).empty());
}

TEST_CASE("One that was never to be the master can be, where no other is left and somebody says so") {
    DeadMaster world;
    world.view("redis-1").priority = 0;
    SwitchOptions options;
    options.overrides = {"target-priority"};
    CHECK(refusals(world.state, options).empty());
    options.overrides = {"target-sync"};
    CHECK(emergency_checks(world.state, options, "redis-1").error().message ==
          "check target-sync cannot be overridden");
}

TEST_CASE("Who deletes the dead master's pod needs a kubelet that can say that it is gone") {
    DeadMaster world;
    SwitchOptions options;
    options.delete_old_pod = true;
    const auto old_pod = [&] { return verdict(*emergency_checks(world.state, options, "redis-1"), "old-pod"); };
    CHECK(old_pod() == "ok: n1 is Ready: True");
    world.state.kubernetes->k8s_nodes.at("n1")->ready = "Unknown";
    CHECK(old_pod() == "block: n1 is Ready: Unknown");
    world.state.kubernetes->k8s_nodes.at("n1") = fail(ErrorCode::forbidden, "we may not get nodes");
    // An account of one namespace may not; the pod's end is awaited all the same.
    CHECK(old_pod() == "warn: unknown: we may not get nodes");
    world.state.kubernetes->k8s_nodes.at("n1") = fail(ErrorCode::timeout, "no answer");
    CHECK(old_pod() == "unknown: unknown: no answer");

    // Only its address is known: it is no pod of the instance any more.
    world.state.masters.current = "10.0.0.9:6379";
    CHECK(old_pod() == "ok: no pod with that name exists");
    world.state.masters.current = "redis-0";
    world.node("redis-0").terminating = true;
    CHECK(old_pod() == "block: redis-0 is being deleted, and its process may still run");
    options.delete_old_pod = false;
    CHECK_THROWS(old_pod());
}

TEST_CASE("Who promotes unasked takes no replica that had lost its master long before") {
    DeadMaster world;
    SwitchOptions options;
    const auto age = [&] { return verdict(*emergency_checks(world.state, options, "redis-1"), "target-link-age"); };
    CHECK_THROWS(age());
    options.linked_since = SteadyClock::now() - Millis(60'000);
    const auto down_for = [&](std::optional<int64_t> seconds) {
        redis::NodeView& view = *world.state.nodes[*world.state.index_of("redis-1")].view;
        view.link_up = false;
        view.link_down_seconds = seconds;
        return age();
    };
    CHECK(down_for(60) == "ok: down for 60 s");
    CHECK(down_for(61) == "block: down for 61 s");
    CHECK(down_for(std::nullopt) == "unknown: unknown: it has not connected to the master since it started");
    CHECK(down_for(-1) == "unknown: unknown: it has not connected to the master since it started");
}
