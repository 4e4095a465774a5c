#include "attachment/known_gaps.h"
#include "attachment/master_tracking.h"
#include "base/reasons.h"
#include "fleet/unacknowledged.h"
#include "guard/action_rules.h"
#include "guard/colocation.h"
#include "guard/decision.h"
#include "guard/mode.h"
#include "guard/older_copies.h"
#include "guard/outage.h"
#include "model/hardening.h"
#include "tests/unit/guarded_world.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

using namespace redisctl;
using namespace redisctl::guard;
using namespace redisctl::testing;
using std::chrono::seconds;

TEST_CASE("The guard leaves a healthy instance alone") {
    FailingOver it;
    CHECK(it.poll().empty());
    CHECK(it.record.master == "redis-1");
    CHECK(alarms_from_findings(it.world.look()).empty());
}

TEST_CASE("A home pod that returns as a master is attached with its replica, unless it may have writes") {
    Guarded it;
    it.restart("redis-0");
    it.restart("redis-2");
    const Lines both{"attach redis-0", "attach redis-2"};
    CHECK(it.poll() == both);

    SUBCASE("it has loaded what it had as a member") {
        it.writes = OwnWrites{false, 5'000};
        CHECK(it.poll() == both);
    }
    SUBCASE("it was never seen as a member") {
        it.writes = OwnWrites{false, 3};
        it.record = {};
        CHECK(it.poll() == Lines{"UNRELATED redis-0"});
    }
    SUBCASE("it has accepted a write") {
        it.writes = OwnWrites{true, 1};
        CHECK(it.poll() == Lines{"DIVERGED redis-0"});
        it.failover_after = seconds(10);
        CHECK(it.poll() == Lines{"keep redis-1", "DIVERGED redis-0"});
    }
    SUBCASE("it has more of the common history") {
        it.world.view("redis-0").replid2 = history_a;
        it.world.view("redis-0").second_offset = 1'011;
        CHECK(it.poll() == Lines{"DIVERGED redis-0"});
        it.world.view("redis-0").second_offset = 1'001;
        CHECK(it.poll() == both);
    }
    SUBCASE("it cannot be checked") {
        it.writes = fail(ErrorCode::timeout, "no answer");
        CHECK(it.poll() == Lines{"TWO_MASTERS redis-0"});
    }
    SUBCASE("it is loading") {
        it.world.view("redis-0").loading = true;
        CHECK(it.poll().empty());
    }
}

TEST_CASE("A replica that somebody has promoted is only reported, until the Services lead to it") {
    FailingOver it;
    it.writes = OwnWrites{true, 1'000};
    it.world.promote("redis-2");
    CHECK(it.poll() == Lines{"TWO_MASTERS redis-2"});
    it.route_to("redis-2");
    CHECK(it.poll() == Lines{"keep redis-2", "DIVERGED redis-1"});
}

TEST_CASE("Replicas of a Service stay with the master that hears them, although it now selects a silent pod") {
    Guarded it;
    it.world.view("redis-2").master_host = "redis-master";
    it.world.view("redis-1").replicas = {{it.world.node("redis-2").address.host, 6379, "online", Guarded::offset, 0}};
    it.route_to("redis-0");
    it.world.silence("redis-0");
    CHECK(it.world.look().node("redis-2")->master_node == "redis-1");
    it.world.view("redis-1").replicas.front().lag_seconds = 30;
    CHECK(it.world.look().node("redis-2")->master_node == "redis-0");
}

TEST_CASE("The user's own fence is suspended only on a promoted master that has accepted no write yet") {
    FailingOver it(true);
    const auto is_suspended = [&](const std::string& node) {
        return std::ranges::count(it.poll(), "suspend " + node) > 0;
    };
    it.world.view("redis-1").wanted_replicas = 1;
    it.world.silence("redis-0");
    CHECK_FALSE(is_suspended("redis-1"));
    it.world.silence("redis-1");
    it.world.promote("redis-2");
    it.world.view("redis-2").wanted_replicas = 1;
    it.route_to("redis-2");
    CHECK(is_suspended("redis-2"));
}

TEST_CASE("A former master that restarts as a replica is not attached with data of unknown origin") {
    Guarded it;
    it.restart("redis-1");
    it.set_keys("redis-1", 1'000);
    it.world.promote("redis-2");
    it.world.follow("redis-0", "redis-2");
    it.route_to("redis-2");
    CHECK(it.poll() == Lines{"DATA_AT_RISK redis-1"});
    CHECK(it.record.master == "redis-2");
}

TEST_CASE("A guard without a record chooses no master among equals that no Service leads to") {
    Guarded it;
    it.record = {};
    it.route_to("redis-0");
    it.world.promote("redis-2");
    it.set_keys("redis-2", 1'000);
    CHECK(it.poll() == Lines{"NO_MASTER redis"});
}

TEST_CASE("Without --failover-after, an outage is only reported") {
    Guarded it;
    it.lose_links(1);
    it.restart("redis-1");
    CHECK(it.poll() == Lines{"NO_MASTER redis-1"});
    it.restart("redis-0");  // attaching the others to this empty master would erase their data
    CHECK(it.poll(seconds(600)) == Lines{"NO_MASTER redis-1"});
}

TEST_CASE("The alarm for a silent master names the emergency failover while the links are still up") {
    Guarded it;
    it.world.silence("redis-1");
    REQUIRE(it.poll() == Lines{"NO_MASTER redis-1"});
    const InstanceState state = it.world.look();
    const Reconciliation next = reconcile({state, it.record, it.now, it.failover_after});
    CHECK(next.alarms.front().error.hint.starts_with("redisctl failover --accept-data-loss --failed redis-1"));
}

TEST_CASE("The replicas are detached before a node is chosen to replace a restarted master") {
    FailingOver it;
    it.lose_links(1);
    it.restart("redis-1");
    CHECK(it.poll().front() == "detach redis-0 redis-1 redis-2");
    it.detach_replicas(1);
    it.world.view("redis-1").master_host = redis::parking_host;
    it.world.view("redis-1").master_port = redis::parking_port;
    it.restart("redis-0");
    CHECK(it.poll().front() == "keep redis-2");
}

TEST_CASE("The guard does not replace the master of another instance") {
    FailingOver it;
    it.world.view("redis-1") = replica_view("run-1", "10.9.9.9", 6379);
    CHECK(it.poll() == Lines{"NO_MASTER redis-1"});
    it.world.view("redis-1").link_up = false;
    CHECK(it.poll(seconds(60)) == Lines{"keep ", "NO_MASTER redis-1"});  // `heal` then refuses
}

TEST_CASE("A restarted master is not accepted in a poll in which its replicas time out") {
    FailingOver it;
    it.restart("redis-1");
    it.world.view("redis-1").role = redis::Role::master;
    it.world.silence("redis-0");
    it.world.silence("redis-2");
    CHECK(it.poll() == Lines{"NO_MASTER redis-1"});
    it.world.view("redis-1").uptime_seconds = 31;
    CHECK(it.poll(seconds(30)).empty());
}

TEST_CASE("A master that may still be heard keeps its replicas") {
    FailingOver it(true);
    it.lose_worker("redis-1");
    it.world.view("redis-0").link_up = false;
    for (const int64_t silence : {0, 5, 11}) {
        it.world.view("redis-2").last_io_seconds = silence;
        CHECK(it.poll(seconds(60)) == Lines{"NO_MASTER redis-1"});
    }
    it.world.view("redis-2").last_io_seconds = 12;
    CHECK(it.poll().front() == "detach redis-0 redis-2");

    it.world.silence("redis-1", {ErrorCode::unauthenticated, "wrong password", {}, {}, {}});
    CHECK(it.poll() == Lines{"NO_MASTER redis-1"});
}

TEST_CASE("A dead master on a working Kubernetes node is deleted after --failover-after") {
    FailingOver it;
    const redis::NodeView master = it.world.view("redis-1");
    it.world.silence("redis-1");
    it.detach_replicas(1);
    CHECK(it.poll() == Lines{"NO_MASTER redis-1"});
    CHECK(it.poll(seconds(9)) == Lines{"NO_MASTER redis-1"});
    CHECK(it.poll().front() == "delete and promote");

    it.world.answers().nodes.at(1) = master;
    CHECK(it.poll() == Lines{"attach redis-0", "attach redis-2"});
    CHECK_FALSE(it.record.outage_since);
}

TEST_CASE("A master on a failed Kubernetes node is replaced only behind its self-fence") {
    FailingOver it(true);
    std::string expected = "NOT_GONE redis-1";
    bool loses_replica = false;
    SUBCASE("the fence holds") {
        expected = "promote in 6000 ms";
    }
    SUBCASE("there is no fence") {
        it.has_fence = false;
    }
    SUBCASE("scripts pass the fence in this version") {
        it.world.view("redis-1").version = "6.2.6";
    }
    SUBCASE("a recorder is attached") {
        it.world.view("redis-1").connected_replicas = 3;
    }
    SUBCASE("the master lists an unknown address") {
        redis::NodeView& master = it.world.view("redis-1");
        master.replicas = {{it.world.node("redis-0").address.host, 6379, "online", 990, 0},
                           {it.world.node("redis-2").address.host, 6379, "online", 990, 0},
                           {"10.9.9.9", 6379, "online", 990, 5}};
        master.connected_replicas = 3;
        SUBCASE("it acknowledges writes") {}
        SUBCASE("it is the former address of a pod that lost power") {
            master.replicas.back().lag_seconds = 40;
            expected = "promote in 6000 ms";
        }
    }
    SUBCASE("a replica is on the far side") {
        loses_replica = true;
    }
    it.poll();
    it.lose_worker("redis-1");
    it.detach_replicas(2);
    if (loses_replica) it.lose_worker("redis-2");
    it.poll();
    CHECK(it.poll(seconds(10)).front() == expected);
}

TEST_CASE("The fence is awaited from the detachment on a silent machine, and a slow server is deleted when it is due") {
    FailingOver it(true);
    Error timeout{ErrorCode::timeout, "no response", "", "", reasons::no_answer};
    it.world.silence("redis-1", timeout);
    it.detach_replicas(0);
    it.poll();
    CHECK(it.poll(seconds(4)) == Lines{"NO_MASTER redis-1"});

    timeout.cause = fleet::unacknowledged_cause;
    it.world.silence("redis-1", timeout);
    CHECK(it.poll(seconds(0)).front() == "promote in 8000 ms");
    it.detached_for = Millis(400);
    CHECK(it.poll(seconds(0)).front() == "promote in 6600 ms");
    it.detached_for = seconds(60);  // in an earlier outage
    CHECK(it.poll(seconds(0)).front() == "promote in 8000 ms");
    it.detach_replicas(30);
    CHECK(it.poll(seconds(0)).front() == "promote in 6000 ms");
}

TEST_CASE("The fence is suspended before a repair that has to save and resync a node") {
    FailingOver it(true);
    it.restart("redis-1");
    it.detach_replicas(1);
    it.world.view("redis-1").master_host = redis::parking_host;
    it.world.view("redis-1").master_port = redis::parking_port;
    CHECK(it.poll() == Lines{"suspend redis-0", "keep redis-0", "NO_MASTER redis-1"});
}

TEST_CASE("A closing fence is suspended if the master's own pod is hardened, also while failovers are paused") {
    for (const std::string stock_pod : {"redis-0", "redis-1"}) {
        CAPTURE(stock_pod);
        fleet::Listed chart = hardened_chart();
        for (kube::Pod& pod : chart.pods)
            if (pod.meta.name == stock_pod) pod.containers.front().post_start.clear();
        Guarded it(chart);
        it.has_fence = true;
        for (const char* name : {"redis-0", "redis-2"}) it.world.silence(name);
        it.world.view("redis-1").replicas.clear();
        CHECK(std::ranges::count(it.poll(), "suspend redis-1") == (stock_pod == "redis-1" ? 0 : 1));
    }
}

TEST_CASE("A failed repair delays the next one only for the same process") {
    FailingOver it;
    const auto key = [&] {
        const InstanceState state = it.world.look();
        return rule_of({state, it.record, it.now, it.failover_after}, action::Heal{"redis-0", "redis-1"}).key;
    };
    const std::string first = key();
    it.restart("redis-2");
    CHECK(key() == first);
    it.restart("redis-0");
    CHECK(key() != first);
}

TEST_CASE("Only a position proves that a node has a mere older copy, and equal key counts do not") {
    FailingOver it;
    const auto is_older = [&](const char* node, const char* kept) {
        const InstanceState state = it.world.look();
        return has_only_older_copy(it.record, *state.node(node), *state.node(kept));
    };
    it.lose_links(1);
    it.world.view("redis-2").applied_offset = Guarded::offset - 100;
    it.set_keys("redis-2", 5'000);
    CHECK(is_older("redis-2", "redis-0"));
    CHECK_FALSE(is_older("redis-0", "redis-2"));

    it.restart("redis-1");
    it.restart("redis-2");
    for (const char* name : {"redis-1", "redis-2"}) it.set_keys(name, 1'000);
    CHECK_FALSE(is_older("redis-2", "redis-1"));
    CHECK_FALSE(is_older("redis-0", "redis-1"));
    CHECK_FALSE(is_older("redis-1", "redis-0"));
}

TEST_CASE("A replica that was away while the master accepted writes is promoted only once it has caught up") {
    FailingOver it;
    it.lose_links(1);
    redis::NodeView& master = it.world.view("redis-1");
    master.replicas.clear();
    const int64_t offset = master.master_offset.value() + 100;
    master.master_offset = offset;
    it.poll();
    it.world.silence("redis-1");
    it.detach_replicas(1);
    it.poll();
    CHECK(it.poll(seconds(10)) == Lines{"REPLICAS_STALE redis-1"});
    it.world.view("redis-2").applied_offset = offset;
    CHECK(it.poll().front() == "delete and promote");
}

TEST_CASE("A replica that was deleted with its master takes over only if it was seen to outlive it") {
    for (const bool has_outlived_master : {false, true}) {
        CAPTURE(has_outlived_master);
        Guarded it(hardened_chart());
        it.failover_after = seconds(10);
        it.lose_links(0);
        it.world.instance().nodes.at(it.world.index("redis-1")).terminating = true;
        for (const char* name : {"redis-0", "redis-1"}) it.world.silence(name);
        if (!has_outlived_master) it.world.silence("redis-2");
        it.poll();

        it.world.answers().nodes.at(it.world.index("redis-2")) = master_view("again");
        redis::NodeView& restarted = it.world.view("redis-2");
        restarted.role = redis::Role::replica;
        restarted.replid = std::string(40, '2');
        restarted.master_host = it.world.node("redis-1").address.host;
        restarted.master_port = 6379;
        restarted.link_up = false;
        const bool waits = it.poll(seconds(10)) == Lines{"REPLICAS_STALE redis-1"};
        CHECK(waits != has_outlived_master);
    }
}

TEST_CASE("A restarted master does not wait for replicas that had left before its last writes") {
    for (const bool have_left_first : {false, true}) {
        CAPTURE(have_left_first);
        Guarded it(hardened_chart());
        it.failover_after = seconds(10);
        it.set_info("redis-1", "aof_enabled:1\naof_current_size:5000\n");
        it.poll();
        for (const char* name : {"redis-0", "redis-2"}) it.world.silence(name);
        if (have_left_first) it.poll();
        restart_from_aof(it, "redis-1", 1'000, 5'000);
        CHECK((it.poll().front() == "keep redis-1") == have_left_first);
        restart_from_aof(it, "redis-1", 0);
        CHECK(it.poll() == Lines{"detach redis-1", "NO_MASTER redis-1"});
    }
}

TEST_CASE("The fence of a restarted master is suspended before it is promoted without a replica in sync") {
    Guarded it(hardened_chart());
    it.failover_after = seconds(10);
    for (const char* name : {"redis-0", "redis-2"}) it.world.silence(name);
    it.set_info("redis-1", "aof_enabled:1\naof_current_size:0\n");
    it.poll();
    it.has_fence = true;
    restart_from_aof(it, "redis-1", 1'000);
    SUBCASE("no other node responds") {}
    SUBCASE("another needs a full resync") {
        it.world.answers().nodes.at(it.world.index("redis-0")) = master_view("again");
        restart_from_aof(it, "redis-0", 900);
    }
    CHECK(it.poll() == Lines{"suspend redis-1", "keep redis-1", "NO_MASTER redis-1"});
}

TEST_CASE("A master that fails during the repair that has promoted it keeps its role, if no replica had reached it") {
    Guarded it(hardened_chart());
    it.failover_after = seconds(10);
    it.detach_replicas(1);
    it.world.silence("redis-1");
    it.poll();
    record_promotion(it.record, *it.world.look().node("redis-0"));
    it.route_to("redis-0");
    restart_from_aof(it, "redis-0", 1'100);
    it.poll();
    CHECK(has_known_gap(it.record, *it.world.look().node("redis-2")));
    CHECK(has_only_complete_copy(it.record, it.world.look()));
}

TEST_CASE("If that master stays away, the replica that had reached it wins over the master that it had replaced") {
    Guarded it(hardened_chart());
    it.failover_after = seconds(10);
    restart_from_aof(it, "redis-1", 1'000);
    it.detach_replicas(1);
    it.poll();
    record_promotion(it.record, *it.world.look().node("redis-0"));
    it.route_to("redis-0");
    it.world.silence("redis-0");
    it.world.view("redis-1").applied_offset = 14;  // from the repair's save
    it.world.view("redis-2").replid2 = std::exchange(it.world.view("redis-2").replid, history_b);
    it.poll();
    const InstanceState state = it.world.look();
    CHECK(failover_options({state, it.record, it.now, it.failover_after}, {}, SteadyClock::now()).promote == "redis-2");
}

TEST_CASE("A silent node that a killed guard may have promoted without a self-fence is not replaced") {
    FailingOver it(true);
    it.restart("redis-1");
    it.detach_replicas(1);
    it.poll();
    it.record.nodes.at("redis-0").is_lowered = true;
    it.record.nodes.at("redis-0").fence = {};
    it.route_to("redis-0");
    it.lose_worker("redis-0");
    const Lines lines = it.poll(seconds(60));
    CHECK(it.record.master == "redis-0");
    CHECK(std::ranges::none_of(lines, [](const std::string& line) { return line.starts_with("keep"); }));
}

TEST_CASE("The guard does not wait for a start hook beside a master that a repair has left fenced") {
    Guarded it(hardened_chart());
    restart_from_aof(it, "redis-1", 1'000);
    it.world.promote("redis-0");
    CHECK(is_start_hook_at_work(it.world.look(), it.record));
    it.world.view("redis-0").wanted_replicas = redis::fencing_minimum;
    CHECK_FALSE(is_start_hook_at_work(it.world.look(), it.record));
}

TEST_CASE("A master that restarts from an older RDB waits for the replicas that may have more") {
    Guarded it(hardened_chart());
    it.failover_after = seconds(10);
    for (const char* name : {"redis-0", "redis-2"}) it.world.silence(name);
    it.poll();
    restart_from_rdb(it, "redis-1", history_a, 500);
    CHECK(it.poll() == Lines{"detach redis-1", "NO_MASTER redis-1"});
    it.world.view("redis-1").master_host = redis::parking_host;
    it.world.view("redis-1").master_port = redis::parking_port;
    CHECK_FALSE(model::is_start_hook_working(it.world.look()));
    CHECK(it.poll(seconds(1'000)) == Lines{"NO_MASTER redis-1"});
    CHECK(it.decision.alarms.front().error.hint.ends_with("redisctl heal --keep redis-1 --apply"));
    record_promotion(it.record, *it.world.look().node("redis-1"));
    CHECK(it.record.nodes.at("redis-2").replaced_at.has_value());
}

TEST_CASE("A deposed master that returns while its successor restarts does not take over again") {
    for (const bool was_successor_seen : {false, true}) {
        CAPTURE(was_successor_seen);
        Guarded it(hardened_chart());
        it.failover_after = seconds(10);
        redis::NodeView deposed = it.world.view("redis-1");
        deposed.replicas.clear();
        deposed.uptime_seconds = 100'000;
        it.world.silence("redis-1");
        it.poll();
        record_promotion(it.record, *it.world.look().node("redis-0"));
        it.route_to("redis-0");
        it.world.promote("redis-0");
        it.world.follow("redis-2", "redis-0");
        it.world.view("redis-2").replid = history_b;
        if (was_successor_seen) it.poll();

        it.world.answers().nodes.at(it.world.index("redis-1")) = deposed;
        for (const char* name : {"redis-0", "redis-2"}) {
            restart_from_rdb(it, name, history_b, 2'000);
            it.world.view(name).master_host = redis::parking_host;
            it.world.view(name).master_port = redis::parking_port;
        }
        it.poll();
        CHECK(it.poll(seconds(100)).front() == "keep redis-0");
        CHECK(it.record.master == "redis-0");
    }
}

TEST_CASE("A crashed master's RDB from an earlier history is only an older copy") {
    Guarded it(hardened_chart());
    it.lose_links(1);
    const auto is_older_copy = [&](const std::string& replid) {
        restart_from_rdb(it, "redis-1", replid, 2'000);
        const InstanceState state = it.world.look();
        return has_only_older_copy(it.record, *state.node("redis-1"), *state.node("redis-0"));
    };
    CHECK(is_older_copy(history_b));
    it.record.nodes.at("redis-0").has_gap = true;
    it.record.written_offset += 100;
    CHECK(is_older_copy(history_b));
    CHECK_FALSE(is_older_copy(history_a));
}

TEST_CASE("A replica misses nothing while the self-fence refuses writes") {
    FailingOver it(true);
    it.lose_links(1);
    redis::NodeView& master = it.world.view("redis-1");
    master.replicas.clear();
    master.master_offset = master.master_offset.value() + 14;  // a PING
    master.wanted_replicas = 1;
    it.poll();
    CHECK_FALSE(it.record.nodes.at("redis-2").has_gap);
}

TEST_CASE("The guard leaves failures to Sentinels from the poll in which it sees one, until they have long gone") {
    World world{sb_replica()};
    const InstanceState plain = world.look();
    InstanceState monitored = plain;
    monitored.sentinels.emplace_back();
    ModeTracker tracker(mode_for(plain).value());
    const TimePoint start;
    const auto mode_after = [&](const InstanceState& state, seconds elapsed) {
        tracker.update(state, start + elapsed);
        return tracker.mode();
    };
    CHECK(mode_after(monitored, seconds(0)) == GuardMode::beside_sentinels);
    CHECK(mode_after(plain, seconds(1)) == GuardMode::beside_sentinels);
    CHECK(mode_after(plain, seconds(400)) == GuardMode::repairs_roles);
}

TEST_CASE("A guard beside the master offers its Lease less and less often, and only while nothing happens") {
    Colocation colocation;
    const auto offers = [&](int64_t second, bool shares_worker = true, bool is_calm = true) {
        return colocation.should_offer_lease(shares_worker, is_calm, TimePoint(seconds(second)));
    };
    CHECK_FALSE(offers(0));
    CHECK_FALSE(offers(10, true, false));
    CHECK_FALSE(offers(11));
    CHECK(offers(14));
    CHECK_FALSE(offers(20));
    int64_t second = 14;
    for (const int64_t interval : {30, 60, 120, 240, 480, 960, 1'920, 3'600, 3'600}) {
        second += interval;
        CHECK_FALSE(offers(second - 5));
        CHECK_FALSE(offers(second - 1));
        CHECK(offers(second));
    }

    CHECK_FALSE(offers(second + 6, false));
    CHECK_FALSE(offers(second + 16));
    CHECK(offers(second + 19));
}

TEST_CASE("The guard stops repairing a selector that is reverted again and again") {
    Guarded it;
    it.route_to("redis-0");
    for (int deployment = 0; deployment < 10; deployment++) {
        CHECK(it.poll(seconds(300)) == Lines{"route"});
        count_route_repair(it.record, it.now);
    }
    for (int revert = 0; revert < 4; revert++) {
        CHECK(it.poll() == Lines{"route"});
        count_route_repair(it.record, it.now);
    }
    CHECK(it.poll() == Lines{"SERVICE_REVERTED redis"});
}

TEST_CASE("A finding becomes an alarm once it has lasted, and a failed poll clears nothing") {
    const Alarm link{"redis-2", {ErrorCode::conflict, "down for 3 s", "", "", "NOT_LINKED"}, true};
    const Alarm failed_poll{"", {ErrorCode::timeout, "no answer", "", "", ""}};
    const TimePoint start = SteadyClock::now();
    AlarmLog alarms;
    CHECK(alarms.replace({link}, start).raised.empty());
    CHECK(alarms.replace({link}, start + seconds(8)).raised.size() == 1);
    CHECK(alarms.replace({link}, start + seconds(9)).raised.empty());
    CHECK(alarms.add({failed_poll}).cleared.empty());
    CHECK(alarms.replace({link}, start + seconds(10)).cleared == Lines{""});
    CHECK(alarms.replace({}, start + seconds(11)).cleared == Lines{"redis-2"});
}
