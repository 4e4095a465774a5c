// A master that crashes or restarts: who keeps the role, and what is reported as lost.
#include "attachment/loss_accounting.h"
#include "guard/decision.h"
#include "model/guard_timing.h"
#include "model/lost_writes.h"
#include "rules/lost_writes.h"
#include "tests/unit/guarded_world.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <random>
#include <string>
#include <utility>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;
using std::chrono::seconds;

namespace {

using LossVerdict = model::LostWrites::Verdict;

const Error refused_connection{ErrorCode::unreachable, "cannot connect", "Connection refused", "", ""};
constexpr int64_t bytes_per_poll = 1'001, keys_per_poll = 10, first_aof_size = 50'000;

// A hardened release whose master redis-1 accepts writes.
struct UnderLoad : Guarded {
    explicit UnderLoad(bool with_aof) : Guarded(hardened_chart()), has_aof(with_aof) {
        failover_after = seconds(10);
        write_for(5, 0);
    }

    // The replicas are this many polls behind.
    void write_for(int polls, int64_t lag) {
        for (int i = 0; i < polls; i++) {
            written++;
            world.view("redis-1").master_offset = offset_at(written);
            set_keys("redis-1", keys_at(written));
            set_info("redis-1", fmt::format("aof_enabled:{:d}\naof_current_size:{}\nrdb_changes_since_last_save:{}\n",
                                            has_aof, aof_size_at(written), keys_at(written)));
            replicated = std::max(replicated, written - lag);
            for (const char* name : {"redis-0", "redis-2"}) {
                world.view(name).applied_offset = offset_at(replicated);
                set_keys(name, keys_at(replicated));
            }
            poll();
        }
    }

    static int64_t offset_at(int64_t polls) { return offset + polls * bytes_per_poll; }
    static int64_t keys_at(int64_t polls) { return 1'000 + polls * keys_per_poll; }
    static int64_t aof_size_at(int64_t polls) { return first_aof_size + polls * bytes_per_poll; }

    void crash() {
        world.silence("redis-1", refused_connection);
        lose_links(1);
    }

    void respond_again() { world.answers().nodes.at(world.index("redis-1")) = master_view("again"); }

    void return_with_aof_of(int64_t polls) {
        respond_again();
        restart_from_aof(*this, "redis-1", keys_at(polls), aof_size_at(polls));
    }

    void return_with_rdb_of(int64_t polls) {
        respond_again();
        restart_from_rdb(*this, "redis-1", history_a, offset_at(polls));
        set_keys("redis-1", keys_at(polls));
    }

    void detach_all() {
        detach_replicas(1);
        world.view("redis-1").master_host = redis::parking_host;
        world.view("redis-1").master_port = redis::parking_port;
    }

    model::LostWrites promote(const std::string& name) {
        guard::record_promotion(record, *world.look().node(name));
        REQUIRE(record.unreported_losses.size() == 1);
        return record.unreported_losses.front();
    }

    bool has_aof;
    int64_t written = 0, replicated = 0;
};

const Lines only_alarm{"NO_MASTER redis-1"};

}  // namespace

TEST_CASE("A master that crashes with an AOF is left to its start hook, however long it loads") {
    UnderLoad it(true);
    it.crash();
    CHECK(it.poll() == only_alarm);
    it.return_with_aof_of(it.written);
    it.world.view("redis-1").loading = true;
    for (int i = 0; i < 10; i++) CHECK(it.poll(seconds(30)) == only_alarm);

    SUBCASE("it has loaded") {
        it.world.view("redis-1").loading = false;
        it.world.view("redis-1").uptime_seconds = 300;
        CHECK(it.poll() == only_alarm);
        CHECK(it.promote("redis-1").verdict == LossVerdict::kept);
    }
    SUBCASE("it stops responding, and --failover-after begins again") {
        it.crash();
        CHECK(it.poll(seconds(9)) == only_alarm);
        CHECK(it.poll().front() == "detach redis-0 redis-2");
    }
}

TEST_CASE("A master that crashes without an AOF is replaced at its restart, unless its RDB is complete") {
    UnderLoad it(false);
    SUBCASE("it had unsaved writes") {
        it.crash();
        CHECK(it.poll().front() == "detach redis-0 redis-2");
        it.return_with_rdb_of(1);
        it.detach_all();
        CHECK(it.poll().front() == "keep redis-0");
        CHECK(it.promote("redis-0").verdict == LossVerdict::unconfirmed);
    }
    SUBCASE("it had saved them, and has only sent pings since") {
        for (const int64_t pings : {1, 100}) {
            it.set_info("redis-1", "aof_enabled:0\nrdb_changes_since_last_save:0\n");
            it.world.view("redis-1").master_offset = UnderLoad::offset_at(it.written) + 14 * pings;
            for (const char* name : {"redis-0", "redis-2"})
                it.world.view(name).applied_offset = it.world.view("redis-1").master_offset;
            it.poll();
        }
        it.crash();
        CHECK(it.poll() == only_alarm);
        it.return_with_rdb_of(it.written);
        it.detach_all();
        CHECK(it.poll().front() == "keep redis-1");
        CHECK(it.promote("redis-1").verdict == LossVerdict::kept);
    }
}

TEST_CASE("A master is replaced at its third crash in a row, without --failover-after") {
    for (const int pause : {20, 700}) {
        CAPTURE(pause);
        UnderLoad it(true);
        for (const char* run_id : {"second", "third"}) {
            it.return_with_aof_of(it.written);
            it.world.view("redis-1").run_id = run_id;
            it.world.view("redis-1").loading = true;
            it.lose_links(1);
            CHECK(it.poll(seconds(pause)) == only_alarm);
        }
        it.crash();
        CHECK((it.poll().front() == "detach redis-0 redis-2") == (pause < 600));
    }
}

TEST_CASE("A dead master is replaced under ordinary lag, but not by a replica that is further behind") {
    for (const int64_t lag : {0, 1, 2, 3, 10}) {
        CAPTURE(lag);
        UnderLoad it(true);
        it.write_for(20, lag);
        it.crash();
        it.detach_replicas(1);
        it.poll();
        const Lines lines = it.poll(seconds(10));
        CHECK(lines.front() == (lag <= 2 ? "delete and promote" : "REPLICAS_STALE redis-1"));
        if (lag == 10) CHECK(it.decision.alarms.front().error.message.find("9.8KiB") != std::string::npos);
        const model::LostWrites event = it.promote("redis-0");
        CHECK(event.bytes == lag * bytes_per_poll);
        CHECK((event.verdict == LossVerdict::lost) == (lag > 0));
    }
}

TEST_CASE("A lagging replica never wins over the master's AOF, whatever their keys") {
    for (const int64_t replica_keys : {900, 1'250, 5'000}) {
        for (const bool is_rewritten : {false, true}) {
            CAPTURE(replica_keys);
            CAPTURE(is_rewritten);
            UnderLoad it(true);
            it.write_for(20, 10);
            for (const char* name : {"redis-0", "redis-2"}) it.set_keys(name, replica_keys);
            it.crash();
            CHECK(it.poll().front() == "detach redis-0 redis-2");
            it.return_with_aof_of(it.written);
            if (is_rewritten) it.set_info("redis-1", "aof_enabled:1\naof_current_size:100\n");
            it.detach_all();
            CHECK(it.poll().front() == "keep redis-1");
            CHECK(it.promote("redis-1").verdict == (is_rewritten ? LossVerdict::unconfirmed : LossVerdict::kept));
            CHECK(it.record.nodes.at("redis-0").has_older_copy);
        }
    }
}

TEST_CASE("A replica wins over an AOF that lacks its writes") {
    UnderLoad it(true);
    it.crash();
    it.poll();
    it.return_with_aof_of(it.written - 2);
    it.detach_all();
    CHECK(it.poll().front() == "keep redis-0");
}

TEST_CASE("The best of the stale nodes is promoted once no absent node can have more, and the loss is reported") {
    UnderLoad it(false);
    it.write_for(20, 10);
    it.crash();
    it.poll();
    it.return_with_rdb_of(1);
    it.detach_all();
    const redis::NodeView absent = it.world.view("redis-2");
    it.world.silence("redis-2");
    CHECK(it.poll(seconds(600)) == Lines{"REPLICAS_STALE redis-1"});
    CHECK(it.decision.alarms.front().error.hint.ends_with("redisctl heal --keep redis-0 --apply"));

    it.world.answers().nodes.at(it.world.index("redis-2")) = absent;
    CHECK(it.poll().front() == "keep redis-0");
    const model::LostWrites event = it.promote("redis-0");
    CHECK(event.verdict == LossVerdict::lost);
    CHECK(event.bytes == 10 * bytes_per_poll);
}

TEST_CASE("A replica that had left before the best responding one is not awaited") {
    UnderLoad it(false);
    it.world.view("redis-2").link_up = false;
    it.world.view("redis-1").replicas.clear();
    it.write_for(20, 10);
    it.world.silence("redis-2");
    it.return_with_rdb_of(1);
    for (const char* name : {"redis-0", "redis-1"}) {
        it.world.view(name).link_up = false;
        it.world.view(name).master_host = redis::parking_host;
        it.world.view(name).master_port = redis::parking_port;
    }
    it.world.view("redis-0").link_down_seconds = 1;
    it.poll();
    CHECK(it.poll(seconds(10)).front() == "keep redis-0");
}

TEST_CASE("The fence of the old pod is awaited only if the master has another pod now") {
    for (const bool is_same_pod : {true, false}) {
        CAPTURE(is_same_pod);
        UnderLoad it(true);
        it.has_fence = true;
        it.poll();
        it.world.silence("redis-1");
        it.poll();
        it.return_with_aof_of(it.written);
        it.detach_all();
        if (!is_same_pod) it.world.instance().nodes.at(it.world.index("redis-1")).uid = "another";
        it.poll();
        const auto& request = std::get<guard::action::Heal>(it.decision.actions.back());
        CHECK(request.keep == "redis-1");
        CHECK((request.fenced_in == Millis(0)) == is_same_pod);
    }
}

TEST_CASE("After a power loss of all workers, the first poll reports the loss, however late it comes") {
    for (const int outage : {60, 100'000}) {
        CAPTURE(outage);
        UnderLoad it(false);
        redis::NodeView& master = it.world.view("redis-1");
        master.run_id = "again";
        master.replid2 = std::exchange(master.replid, history_b);
        master.second_offset = UnderLoad::offset_at(1) + 1;
        master.master_offset = 1'000'000;
        for (const char* name : {"redis-0", "redis-2"}) it.world.view(name).replid = history_b;
        it.poll(seconds(outage));
        REQUIRE(it.record.unreported_losses.size() == 1);
        CHECK(it.record.unreported_losses.front().bytes == (it.written - 1) * bytes_per_poll);
    }
}

TEST_CASE("The files of a dead master settle whether it had accepted more") {
    UnderLoad it(true);
    it.world.silence("redis-1");
    it.poll();
    it.detach_replicas(1);
    CHECK(it.promote("redis-0").verdict == LossVerdict::unconfirmed);

    // The verdict, and whether the files are offered.
    const auto judge = [&](int64_t more_keys, int64_t more_bytes, const char* stop) {
        guard::GuardRecord record = it.record;
        const int64_t keys = UnderLoad::keys_at(it.written) + more_keys;
        guard::account_for_files(record, "redis-1", {keys, UnderLoad::aof_size_at(it.written) + more_bytes, {}, stop});
        REQUIRE(record.unreported_losses.size() == 1);
        return std::pair(record.unreported_losses.front().verdict, !record.nodes.at("redis-1").has_older_copy);
    };
    CHECK(judge(0, 0, "crash") == std::pair(LossVerdict::kept, false));
    CHECK(judge(0, 0, "power-loss") == std::pair(LossVerdict::unconfirmed, false));
    CHECK(judge(0, 40, "power-loss") == std::pair(LossVerdict::lost, true));
    CHECK(judge(0, 4'000, "crash") == std::pair(LossVerdict::lost, true));
    CHECK(judge(1, 28, "crash") == std::pair(LossVerdict::lost, true));
    CHECK(judge(0, 28, "crash") == std::pair(LossVerdict::unconfirmed, true));
    // A rewrite, and an empty volume.
    CHECK(judge(0, -9'000, "crash") == std::pair(LossVerdict::unconfirmed, true));
    CHECK(judge(-UnderLoad::keys_at(it.written), -UnderLoad::aof_size_at(it.written), "unknown").first ==
          LossVerdict::unconfirmed);
}

TEST_CASE("The request for acknowledgements at a shutdown is no lost write") {
    UnderLoad it(false);
    it.world.silence("redis-1");
    it.poll();
    it.detach_replicas(1);
    it.promote("redis-0");
    guard::account_for_files(it.record, "redis-1", {UnderLoad::keys_at(it.written), {}, 37, "clean"});
    CHECK(it.record.unreported_losses.front().verdict == LossVerdict::unconfirmed);
}

TEST_CASE("A restored volume loses to the other volumes, although it has as many keys") {
    for (const int64_t size : {UnderLoad::aof_size_at(2), int64_t{90'000'000}}) {
        CAPTURE(size);
        UnderLoad it(true);
        for (const char* name : {"redis-0", "redis-2"})
            it.set_info(name, fmt::format("aof_enabled:1\naof_current_size:{}\n", first_aof_size));
        it.write_for(20, 0);
        it.crash();
        it.poll();
        it.respond_again();
        const int64_t keys = UnderLoad::keys_at(it.written);
        restart_from_aof(it, "redis-1", keys, size);
        for (const char* name : {"redis-0", "redis-2"}) restart_from_aof(it, name, keys, first_aof_size);
        for (fleet::Node& node : it.world.instance().nodes) node.uid = "another";
        it.detach_all();
        for (const char* name : {"redis-0", "redis-2"}) it.world.view(name).link_down_seconds.reset();
        CHECK(std::ranges::contains(it.poll(seconds(11)), "keep redis-0"));
    }
}

TEST_CASE("A loss is one warning for three days, and an unconfirmed event is only a note") {
    World world{hardened_chart()};
    const auto findings_with = [&](const std::string& events, int64_t now) {
        world.instance().services.front().meta.annotations[model::lost_writes_annotation] = "version 1\n" + events;
        world.view("redis-0").statistics = std::make_shared<const redis::StatisticsReplies>(
            TimePoint(), fmt::format("# Server\nserver_time_usec:{}000000\n", now));
        const InstanceState state = world.look();
        rules::Findings out(state);
        rules::find_lost_writes(out, state);
        Lines lines;
        for (const Finding& finding : out.take())
            lines.push_back(fmt::format("{} {}", severity_name(finding.severity), finding.code));
        return lines;
    };
    const std::string two_losses =
        "1970-01-01T00:01:00Z redis-0 redis-1 lost 4096 0 0\n1970-01-01T00:02:00Z redis-1 redis-2 lost 0 0 0";
    CHECK(findings_with(two_losses, 1'000) == Lines{"warning WRITES_LOST"});
    CHECK(findings_with(two_losses, 300'000).empty());
    CHECK(findings_with("1970-01-01T00:01:00Z a b unconfirmed 0 0 0", 1'000) == Lines{"info LAST_WRITES_UNKNOWN"});
}

TEST_CASE("A damaged annotation of lost writes is skipped, or is stored again unchanged") {
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    const std::string original =
        "version 1\n2027-01-01T00:01:00Z redis-0 redis-1 lost 4096 3 2\n2027-01-02T00:01:00Z a a unconfirmed 0 0 0";
    REQUIRE(model::lost_writes_text(model::parse_lost_writes(original)) == original);
    for (int i = 0; i < 500; i++) {
        std::string text = original;
        const size_t at = random() % text.size();
        const size_t length = random() % 4;
        text.replace(at, length, original.substr(random() % original.size(), 3));
        const std::vector<model::LostWrites> events = model::parse_lost_writes(text);
        CHECK(model::parse_lost_writes(model::lost_writes_text(events)) == events);
    }
}

TEST_CASE("A master that cannot save is moved, but never back") {
    UnderLoad it(false);
    it.world.view("redis-1").refuses_writes = "MISCONF";
    CHECK(it.poll().empty());
    it.world.view("redis-0").save_failed = true;
    REQUIRE(it.poll(seconds(6)) == Lines{"move"});
    CHECK(std::get<guard::action::MoveMaster>(it.decision.actions.front()).targets == Lines{"redis-2"});

    it.world.promote("redis-2");
    for (const char* name : {"redis-0", "redis-1"}) it.world.follow(name, "redis-2");
    it.route_to("redis-2");
    it.world.view("redis-0").save_failed = true;
    it.world.view("redis-2").refuses_writes = "MISCONF";
    it.poll();
    CHECK(std::ranges::count(it.poll(seconds(600)), "move") == 0);
    CHECK(it.decision.reason.find("MISCONF") != std::string::npos);
}

TEST_CASE("A master that is busy with a script is not replaced, and the alarm says how to end the script") {
    UnderLoad it(false);
    it.world.silence("redis-1", {ErrorCode::server, "the node is busy with a script", "", "", "BUSY"});
    it.lose_links(1);
    it.poll();
    CHECK(it.poll(seconds(600)) == only_alarm);
    CHECK(it.decision.alarms.front().error.hint.find("SCRIPT KILL") != std::string::npos);
}

TEST_CASE("Endpoints that stay behind their selector are refreshed") {
    UnderLoad it(true);
    for (kube::EndpointSlice& slice : it.world.instance().slices)
        if (slice.service == "redis-master") slice.endpoints.front().address = "10.9.9.9";
    CHECK(it.poll().empty());
    CHECK(it.poll(seconds(2)) == Lines{"refresh"});
}

TEST_CASE("Just after an API outage, a crashed master gets --failover-after for its restart again") {
    UnderLoad it(false);
    it.crash();
    it.lose_links(30);
    it.record.api_down_at = it.now + seconds(30);
    CHECK(it.poll(seconds(31)) == only_alarm);
    CHECK(it.poll(seconds(9)).front() == "detach redis-0 redis-2");
}

TEST_CASE("Replicas that are fenced for their saves never succeed a master that crashes again") {
    UnderLoad it(true);
    it.write_for(20, 10);
    for (const char* name : {"redis-0", "redis-2"}) {
        it.world.view(name) = master_view(it.world.view(name).run_id);
        it.world.view(name).wanted_replicas = redis::fencing_minimum;
        it.world.view(name).master_offset = UnderLoad::offset_at(it.replicated);
        it.set_keys(name, UnderLoad::keys_at(it.replicated));
    }
    it.world.view("redis-0").master_offset = UnderLoad::offset_at(it.replicated + 1);
    it.world.silence("redis-1", refused_connection);
    it.poll();
    CHECK(it.poll(seconds(60)) == Lines{"REPLICAS_STALE redis-1"});
    CHECK(it.record.master == "redis-1");
}

TEST_CASE("A replica that a start hook may have promoted is not accepted before the kubelet can report the restart") {
    UnderLoad it(false);
    it.failover_after.reset();
    it.crash();
    it.poll();
    it.world.view("redis-0") = master_view(it.world.view("redis-0").run_id);
    it.set_keys("redis-0", UnderLoad::keys_at(it.written));
    CHECK(it.poll() == only_alarm);
    CHECK(it.poll() == only_alarm);
    it.poll(guard::timing::kubelet_report_delay);
    CHECK(it.record.master == "redis-0");
}

TEST_CASE("The Pending successor of a deleted master's pod is not deleted") {
    UnderLoad it(true);
    fleet::Node& pod = it.world.instance().nodes.at(it.world.index("redis-1"));
    pod.uid = "first";
    it.poll();
    it.crash();
    pod.uid = "another";
    pod.not_running = refused_connection;
    it.detach_replicas(1);
    it.poll();
    CHECK(it.poll(seconds(10)).front() == "promote in 0 ms");
}

TEST_CASE("An AOF that has lost its last second is a loss, also with all keys, but a rewritten one is only unknown") {
    const int64_t last_size = UnderLoad::aof_size_at(25), cut = last_size - bytes_per_poll;
    struct Case {
        int64_t size, base_size, lost_bytes;
    };
    for (const Case one : {Case{cut, 100, bytes_per_poll}, Case{cut, cut - 50, 0}, Case{9'000, 8'000, 0}}) {
        CAPTURE(one.size);
        CAPTURE(one.base_size);
        UnderLoad it(true);
        it.write_for(20, 0);
        it.crash();
        it.poll();
        it.return_with_aof_of(it.written);
        it.set_info("redis-1",
                    fmt::format("aof_enabled:1\naof_current_size:{}\naof_base_size:{}\n", one.size, one.base_size));
        const model::LostWrites event = it.promote("redis-1");
        CHECK(event.bytes == one.lost_bytes);
        CHECK(event.verdict == (one.lost_bytes > 0 ? LossVerdict::lost : LossVerdict::unconfirmed));
    }
}

TEST_CASE("A replica with ordinary lag does not bring deleted keys back after a rewrite of the AOF") {
    UnderLoad it(true);
    it.write_for(20, 1);
    for (const char* name : {"redis-0", "redis-2"}) it.set_keys(name, UnderLoad::keys_at(it.written) + 400);
    it.crash();
    it.poll();
    it.return_with_aof_of(it.written);
    it.set_info("redis-1", "aof_enabled:1\naof_current_size:100\n");
    it.detach_all();
    CHECK(it.poll().front() == "keep redis-1");
}
