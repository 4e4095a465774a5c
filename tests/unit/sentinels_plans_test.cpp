#include "changes/executor/sentinel_conditions.h"
#include "sentinels/reset.h"
#include "sentinels/sync.h"

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>

using namespace redisctl;
using namespace redisctl::sentinels;
using model::Standing;

namespace {

using Lines = std::vector<std::string>;

model::ListedProcess recalled(const std::string& node, const std::string& address, Standing standing) {
    model::ListedProcess one;
    one.node = node;
    one.address = address;
    one.reported.host = address.substr(0, address.find(':'));
    one.reported.port = std::stoi(address.substr(address.find(':') + 1));
    one.reported.id = "id of " + address;
    one.reported.silent_ms = standing == Standing::here ? 100 : 7'200'000;
    one.reported.hello_ms = 500;
    one.standing = standing;
    one.heard = standing == Standing::here;
    return one;
}

// A master m that lists two replicas, and three Sentinels that watch it and know all live nodes.
InstanceState healthy() {
    InstanceState state;
    state.name = "redis";
    state.ns = "default";
    state.masters.expected = "m";
    NodeState master;
    master.name = "m";
    master.view = redis::NodeView{};
    master.view->role = redis::Role::master;
    for (int i = 1; i <= 2; i++) master.view->replicas.push_back({fmt::format("10.0.0.{}", i), 6379, "online", 0, 0});
    state.nodes = {master};
    for (int i = 0; i < 3; i++) {
        SentinelState sentinel;
        sentinel.name = sentinel.pod = fmt::format("s{}", i);
        redis::SentinelMaster watched;
        watched.name = "mymaster";
        watched.host = "10.0.0.9";
        watched.port = 6379;
        watched.flags = "master";
        watched.quorum = 2;
        watched.down_after_ms = 5'000;
        watched.failover_timeout_ms = 10'000;
        watched.parallel_syncs = 1;
        sentinel.view = redis::SentinelView{};
        sentinel.view->tilt = false;
        sentinel.view->masters = {watched};
        sentinel.master = watched;
        sentinel.master_node = "m";
        state.sentinels.push_back(sentinel);
        model::GroupMember member;
        member.watches = "m";
        member.on_master = true;
        for (int r = 1; r <= 2; r++)
            member.replicas.push_back(
                recalled(fmt::format("r{}", r), fmt::format("10.0.0.{}:6379", r), Standing::here));
        for (int s = 0; s < 3; s++)
            if (s != i)
                member.sentinels.push_back(
                    recalled(fmt::format("s{}", s), fmt::format("10.0.1.{}:26379", s), Standing::here));
        state.sentinels.back().group = member;
    }
    return state;
}

void watch(InstanceState& state, size_t i, const redis::SentinelMaster& master, const std::string& node) {
    state.sentinels[i].view->masters = {master};
    state.sentinels[i].master = master;
    state.sentinels[i].master_node = node;
    state.sentinels[i].group.watches = node.empty() ? "10.9.9.9:6379" : node;
    state.sentinels[i].group.on_master = node == "m";
}

Lines steps(const Plan& plan) {
    Lines ids;
    for (const Step& step : plan.steps) ids.push_back(step.id);
    return ids;
}

// The names of the checks that refuse.
Lines refusing(const Result<std::vector<Check>>& checks) {
    REQUIRE(checks);
    Lines names;
    for (const Check& check : *checks)
        if (refuses(check)) names.push_back(check.name);
    return names;
}

}  // namespace

TEST_CASE("a reset forgets what is gone, one Sentinel after the other") {
    InstanceState state = healthy();
    state.sentinels[0].master->name = state.sentinels[0].view->masters[0].name = "my[1]*";
    state.sentinels[0].group.sentinels.push_back(recalled("", "10.0.1.7:26379", Standing::ghost));
    state.sentinels[2].group.replicas.push_back(recalled("other/o/o-0", "10.0.0.5:6379", Standing::crossed));
    const ResetOptions options;
    CHECK(to_reset(state, options) == std::vector<size_t>{0, 2});
    CHECK(refusing(reset_checks(state, options)) == Lines{});
    const Plan plan = plan_reset(state, options);
    CHECK(steps(plan) == Lines{"reset-s0", "find-s0", "reset-s2", "find-s2"});
    CHECK(lines_of(plan.steps[0].action) == Lines{"s0> SENTINEL RESET 'my\\[1\\]\\*'"});
    CHECK(plan.steps[0].achieved == "s0 forgot 10.0.1.7:26379 (no response for 2 h)");
    CHECK(plan.steps[2].achieved == "s2 forgot 10.0.0.5:6379 (other/o/o-0)");
    CHECK(plan.steps[0].commits);
    CHECK(!plan.steps[2].commits);
    CHECK(plan.master == "m");
    CHECK(plan.sentinels == Lines{"s0", "s1", "s2"});
    const auto& knows = std::get<SentinelKnows>(plan.steps[1].after.front());
    CHECK(knows.replicas.size() == 2);
    CHECK(knows.sentinels == std::map<std::string, std::string>{{"10.0.1.1:26379", "id of 10.0.1.1:26379"},
                                                                {"10.0.1.2:26379", "id of 10.0.1.2:26379"}});
    // The third is reset only when the first has found everything again.
    const auto& before = plan.steps[2].before;
    CHECK(std::ranges::any_of(before, [](const Condition& condition) {
        const auto* one = std::get_if<SentinelKnows>(&condition);
        return one != nullptr && one->node == "s0";
    }));
    auto again = plan_from_json(to_json(plan));
    REQUIRE(again);
    CHECK(to_json(*again) == to_json(plan));

    ResetOptions only;
    only.sentinels = {"s1", "s2"};
    CHECK(to_reset(state, only) == std::vector<size_t>{2});
}

TEST_CASE("a reset is refused if it would remove a live node, or leave too few Sentinels") {
    struct {
        void (*spoil)(InstanceState&);
        Lines checks;
    } cases[] = {
        {[](auto& f) { f.nodes[0].view->replicas.pop_back(); }, {"live-nodes"}},
        {[](auto& f) { f.sentinels[0].group.replicas[0] = recalled("r1", "10.0.0.77:6379", Standing::silent); },
         {"live-nodes"}},
        {[](auto& f) {
             auto one = recalled("", "10.0.1.8:26379", Standing::elsewhere);
             one.heard = true;
             one.reported.hello_ms = 60'000;
             f.sentinels[0].group.sentinels.push_back(one);
         },
         {"live-nodes"}},
        {[](auto& f) { f.sentinels[1].view->tilt = true; }, {"tilt"}},
        {[](auto& f) { f.sentinels[1].master->flags = "master,failover_in_progress"; }, {"failover"}},
        {[](auto& f) { f.nodes[0].view = fail(ErrorCode::timeout, "no answer"); }, {"master"}},
        {[](auto& f) { f.nodes[0].view->role = redis::Role::replica; }, {"master"}},
        {[](auto& f) { f.sentinels[1].group.on_master = f.sentinels[2].group.on_master = false; },
         {"quorum-left", "live-nodes"}},
        {[](auto& f) { f.sentinels[0].master->flags = "master,s_down"; }, {"watches-master"}},
        {[](auto& f) {
             f.sentinels[2].group.error = Error{ErrorCode::forbidden, "NOPERM", {}, {}, {}};
             f.sentinels[2].master->quorum = 1;
         },
         {"quorum-left", "memory"}},
    };
    for (const auto& one : cases) {
        InstanceState state = healthy();
        state.sentinels[0].group.sentinels.push_back(recalled("", "10.0.1.7:26379", Standing::ghost));
        one.spoil(state);
        CHECK(refusing(reset_checks(state, {})) == one.checks);
    }
    // A replica that follows the master is found again, even if the master lists it by another name.
    InstanceState state = healthy();
    state.sentinels[0].group.replicas[0].reported.host = "redis-1.redis.default.svc";
    NodeState replica;
    replica.name = "r1";
    replica.master_node = "m";
    replica.view = redis::NodeView{};
    replica.view->link_up = true;
    state.nodes.push_back(replica);
    state.sentinels[0].group.sentinels.push_back(recalled("", "10.0.1.7:26379", Standing::ghost));
    CHECK(refusing(reset_checks(state, {})) == Lines{});

    ResetOptions options;
    options.overrides = {"live-nodes"};
    CHECK(reset_checks(state, options).error().message == "check live-nodes cannot be overridden");
}

TEST_CASE("a sync sets differing values to the majority's, and can be undone") {
    InstanceState state = healthy();
    CHECK(in_sync(state, agreement_of(state)));
    auto drifted = *state.sentinels[1].master;
    drifted.down_after_ms = 30'000;
    drifted.quorum = 1;
    watch(state, 1, drifted, "m");
    const Agreement agreement = agreement_of(state);
    CHECK(!in_sync(state, agreement));
    CHECK(refusing(sync_checks(state, agreement, {})) == Lines{});
    const Plan plan = plan_sync(state, agreement, {});
    CHECK(steps(plan) == Lines{"set-s1"});
    CHECK(lines_of(plan.steps[0].action) == Lines{"s1> SENTINEL SET mymaster down-after-milliseconds 5000 quorum 2"});
    CHECK(lines_of(plan.steps[0].undo.at(0)) ==
          Lines{"s1> SENTINEL SET mymaster down-after-milliseconds 30000 quorum 1"});
    CHECK(plan.steps[0].achieved ==
          "s1 has down-after-milliseconds 5000, quorum 2 (previously down-after-milliseconds 30000, quorum 1)");
}

TEST_CASE("a sync points a Sentinel that watches something else at the master") {
    InstanceState state = healthy();
    redis::SentinelMaster foreign = *state.sentinels[1].master;
    foreign.host = "10.9.9.9";
    redis::SentinelMaster unrelated = foreign;
    unrelated.name = "another";
    watch(state, 1, foreign, "");
    state.sentinels[1].view->masters.push_back(unrelated);
    state.sentinels[2].view->masters.clear();
    state.sentinels[2].master.reset();
    state.sentinels[2].group.on_master = false;
    state.sentinels[2].group.watches.clear();
    SyncOptions options;
    options.renamed.emplace();
    const Agreement agreement = agreement_of(state);
    CHECK(agreement.agreeing == 1);
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{"majority"});
    options.overrides = {"majority"};
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{});
    const Plan plan = plan_sync(state, agreement, options);
    CHECK(steps(plan) == Lines{"monitor-s1", "find-s1", "monitor-s2", "find-s2", "sentinels-agree"});
    CHECK(lines_of(plan.steps[0].action) ==
          Lines{"s1> SENTINEL REMOVE mymaster", "s1> SENTINEL MONITOR mymaster 10.0.0.9 6379 2",
                "s1> SENTINEL SET mymaster down-after-milliseconds 5000",
                "s1> SENTINEL SET mymaster failover-timeout 10000", "s1> SENTINEL SET mymaster parallel-syncs 1",
                "s1> SENTINEL SET mymaster auth-pass …: the password of m, if one is required"});
    CHECK(lines_of(plan.steps[0].undo.at(0)).at(1) == "s1> SENTINEL MONITOR mymaster 10.9.9.9 6379 2");
    CHECK(lines_of(plan.steps[2].action).at(0) == "s2> SENTINEL MONITOR mymaster 10.0.0.9 6379 2");
    CHECK(lines_of(plan.steps[2].undo.at(0)) == Lines{"s2> SENTINEL REMOVE mymaster"});
    CHECK(!plan.steps[1].essential);

    options.renamed = Lines{"CONFIG"};
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{"renamed-commands"});
    options.renamed.reset();
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{"renamed-commands"});
    options.renamed.emplace();
    state.sentinels[1].view->masters[0].scripts = {"notification-script"};
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{"scripts"});
    state.sentinels[0].master->host = "127.0.0.1";
    state.sentinels[0].master->scripts = {"client-reconfig-script"};
    // A loopback address is not handed on: all three are sent to the master's own address.
    std::ranges::find(state.nodes, state.masters.expected, &NodeState::name)->address = {"10.0.0.9", 6379};
    CHECK(agreement_of(state).host == "10.0.0.9");
    CHECK(refusing(sync_checks(state, agreement_of(state), options)) ==
          Lines{"scripts-elsewhere", "scripts", "scripts-elsewhere", "scripts-elsewhere"});
}

TEST_CASE("a sync corrects Sentinels that were all restarted with the first master's name") {
    InstanceState state = healthy();
    state.nodes[0].address = {"10.0.0.1", 6379};
    for (size_t i = 0; i < 3; i++) watch(state, i, *state.sentinels[i].master, "first");
    SyncOptions options;
    options.renamed.emplace();
    const Agreement agreement = agreement_of(state);
    CHECK(agreement.agreeing == 0);
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{"majority"});
    options.overrides = {"majority"};
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{});
    const Plan plan = plan_sync(state, agreement, options);
    CHECK(steps(plan) ==
          Lines{"monitor-s0", "find-s0", "monitor-s1", "find-s1", "monitor-s2", "find-s2", "sentinels-agree"});
    CHECK(lines_of(plan.steps[0].action).at(1) == "s0> SENTINEL MONITOR mymaster 10.0.0.1 6379 2");
    CHECK(lines_of(plan.steps[0].undo.at(0)).at(1) == "s0> SENTINEL MONITOR mymaster 10.0.0.9 6379 2");

    // The node that they watch follows the master, so they are outdated and do not vote against it.
    options.overrides = {};
    NodeState first = state.nodes[0];
    first.name = "first";
    first.master_node = state.masters.expected;
    first.view->role = redis::Role::replica;
    state.nodes.push_back(first);
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{});
    state.nodes.back().master_node = "somebody";
    CHECK(refusing(sync_checks(state, agreement, options)) == Lines{"majority"});

    for (auto& sentinel : state.sentinels) sentinel.master_node.clear();
    CHECK(refusing(sync_checks(state, agreement_of(state), options)) == Lines{"majority", "settings"});
}

TEST_CASE("a second master refuses a sync, unless it belongs to another instance") {
    InstanceState state = healthy();
    NodeState second = state.nodes.front();
    second.name = "second";
    second.view->replid = "another history";
    state.nodes.front().view->replid = "history";
    state.nodes.push_back(second);
    state.masters.claimed = {"m", "second"};
    CHECK(refusing(sync_checks(state, agreement_of(state), {})) == Lines{});

    state.nodes.back().view->replid2 = "history";
    CHECK(refusing(sync_checks(state, agreement_of(state), {})) == Lines{"one-master"});
    SyncOptions options;
    options.overrides = {"one-master"};
    CHECK(refusing(sync_checks(state, agreement_of(state), options)) == Lines{});
}

TEST_CASE("settings without a majority refuse a sync") {
    InstanceState state = healthy();
    for (size_t i = 0; i < 3; i++) state.sentinels[i].master->parallel_syncs = static_cast<int64_t>(i) + 1;
    const Agreement agreement = agreement_of(state);
    CHECK(agreement.undecided == Lines{"parallel-syncs"});
    CHECK(!in_sync(state, agreement));
    CHECK(refusing(sync_checks(state, agreement, {})) == Lines{"settings"});
}

TEST_CASE("a Sentinel's answer is compared with a plan's conditions") {
    SentinelAnswer answer;
    answer.view.tilt = false;
    redis::SentinelMaster master;
    master.name = "mymaster";
    master.host = "10.0.0.9";
    master.port = 6379;
    master.flags = "master";
    master.quorum = 2;
    answer.master = master;
    answer.memory.quorum_ok = true;
    answer.memory.replicas = {{"10.0.0.1", 6379, "r1", "slave", 100, {}}};
    answer.memory.sentinels = {{"10.0.1.1", 26379, "s1", "sentinel", 100, {}}};
    const SentinelKnows knows{"s0", "mymaster", {{"10.0.0.1:6379", ""}}, {{"10.0.1.99:26379", "s1"}}, true};
    CHECK(what_differs(knows, answer) == "");
    CHECK(what_differs(SentinelIdle{"s0", "mymaster"}, answer) == "");
    CHECK(what_differs(SentinelForgot{"s0", "mymaster", {"10.0.0.7:6379"}}, answer) == "");
    CHECK(what_differs(SentinelForgot{"s0", "mymaster", {"10.0.1.1:26379"}}, answer) ==
          "s0 still lists 10.0.1.1:26379");
    CHECK(what_differs(SentinelWatches{"s0", "mymaster", "10.0.0.9", 6379}, answer) == "");
    CHECK(what_differs(SentinelWatches{"s0", "mymaster", "", 0}, answer) == "s0 monitors mymaster at 10.0.0.9:6379");
    CHECK(what_differs(SentinelSettings{"s0", "mymaster", {{"quorum", "3"}}}, answer) == "s0 has quorum 2");

    answer.memory.quorum_ok = false;
    answer.memory.quorum_words = "NOQUORUM 1 usable Sentinels.";
    CHECK(what_differs(knows, answer) == "SENTINEL CKQUORUM on s0: NOQUORUM 1 usable Sentinels.");
    answer.memory.sentinels[0].flags = "sentinel,s_down";
    CHECK(what_differs(knows, answer) == "s0 has no connection to Sentinel 10.0.1.99:26379 yet");
    answer.memory.replicas.clear();
    CHECK(what_differs(knows, answer) == "s0 has no connection to replica 10.0.0.1:6379 yet");
    answer.master->flags = "master,failover_in_progress";
    CHECK(what_differs(SentinelIdle{"s0", "mymaster"}, answer) == "s0 is running a failover of mymaster");
    answer.view.tilt = true;
    CHECK(what_differs(SentinelIdle{"s0", "mymaster"}, answer) == "s0 is in TILT mode");
    answer.master.reset();
    CHECK(what_differs(knows, answer) == "s0 does not monitor mymaster");
    CHECK(what_differs(SentinelWatches{"s0", "mymaster", "", 0}, answer) == "");
}
