#include "base/file_patch.h"
#include "rules/pod_scripts.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <array>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;
using namespace redisctl::model;
using namespace redisctl::rules;

namespace {

const std::string initial_master = "redis-master-0.redis-headless.default.svc.cluster.local";

// Bitnami's shape: the replica's probe runs both.sh, which runs remote.sh.
fleet::Listed probed_replication(const std::string& probe = "sh -c /health/both.sh 5",
                                 const std::string& sub_path = "") {
    fleet::Listed listed = bitnami_replication(1);
    kube::Pod& replica = listed.pods[1];
    kube::Container& redis = replica.containers[0];
    redis.args = {"-c", "/scripts/start.sh"};
    redis.env.push_back(env("UPSTREAM", initial_master));
    redis.probes = {{"liveness", probe, "", 6}};
    for (const std::string name : {"health", "scripts"}) {
        redis.mounts.push_back({name, "/" + name, name == "health" ? sub_path : ""});
        kube::Volume& volume = replica.volumes.emplace_back();
        volume.name = volume.config_map = name;
    }
    return listed;
}

struct Probed : World {
    explicit Probed(fleet::Listed listed = probed_replication()) : World(std::move(listed)) {
        instance().scripts["health"] = {{{"both.sh", "\"$dir/local.sh\" && \"$dir/remote.sh\"\n"},
                                         {"local.sh", "#!/bin/sh\n# not $UPSTREAM\nredis-cli ping\n"},
                                         {"remote.sh", "#!/bin/sh\nredis-cli -h $UPSTREAM ping\n"}}};
        instance().scripts["scripts"] = {{{"start.sh", "exec redis-server --replicaof \"${UPSTREAM}\" 6379\n"}}};
    }
    const kube::Pod& replica() { return *kube::pod_named(instance().pods, "redis-replicas-0"); }
    std::vector<DependentProbe> probes() { return dependent_probes(unread(), replica()); }
    std::string& remote_script() { return instance().scripts.at("health")->at("remote.sh"); }
};

}  // namespace

TEST_CASE("A probe that pings another pod is found in the scripts that it runs") {
    Probed world;
    CHECK(script_config_maps(world.unread()) == std::set<std::string>{"health", "scripts"});
    REQUIRE(world.probes().size() == 1);
    const DependentProbe probe = world.probes()[0];
    CHECK(probe.host == initial_master);
    CHECK(probe.script == ScriptFile{"health", "remote.sh"});
    CHECK(probe.obstacle.empty());
    CHECK_FALSE(probe.is_suspended);

    world.remote_script() = with_added_line("remote.sh", world.remote_script(), suspend_line);
    CHECK(world.probes().at(0).is_suspended);
    CHECK(patched_scripts(world.unread()) == std::vector{probe.script});
}

TEST_CASE("A probe that pings only its own pod depends on nothing") {
    CHECK(Probed(probed_replication("/health/local.sh")).probes().empty());
    CHECK(Probed(probed_replication("redis-cli -h redis-replicas-0.redis-headless ping")).probes().empty());
}

TEST_CASE("A probe that cannot be suspended says why") {
    CHECK_FALSE(Probed(probed_replication("redis-cli -h $UPSTREAM ping")).probes().at(0).obstacle.empty());
    CHECK_FALSE(Probed(probed_replication("/health/remote.sh", "remote.sh")).probes().at(0).obstacle.empty());

    Probed python;
    python.remote_script() = "#!/usr/bin/python3\nping(os.environ['UPSTREAM'])\n";
    CHECK_FALSE(python.probes().at(0).obstacle.empty());

    Probed unreadable;
    unreadable.instance().scripts["health"] = fail(ErrorCode::forbidden, "forbidden");
    CHECK_FALSE(unreadable.probes().at(0).obstacle.empty());
}

TEST_CASE("A probe that requires a link fails on a master, unless it asks for the role") {
    Probed world;
    world.remote_script() = "redis-cli info | grep -e master_link_status:up";
    CHECK(replica_only_probe(world.unread(), world.replica()) == "liveness");
    world.remote_script() += " -e role:master";
    CHECK(replica_only_probe(world.unread(), world.replica()).empty());
}

TEST_CASE("A start script takes its master from a variable") {
    Probed world;
    const std::vector<StartScript> starts = start_scripts(world.unread(), world.replica());
    REQUIRE(starts.size() == 1);
    CHECK(starts[0].script == ScriptFile{"scripts", "start.sh"});
    CHECK(starts[0].variable == "UPSTREAM");
}

TEST_CASE("Removing the added line restores any script or configuration file exactly") {
    constexpr std::array pieces{"#!/bin/sh", "\n", "\r\n", "exit 0", " # added by redisctl", "#", " "};
    std::mt19937 random(7);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    for (int round = 0; round < 2'000; round++) {
        std::string script;
        for (size_t left = random() % 7; left > 0; left--) script += pieces.at(random() % pieces.size());
        CAPTURE(script);
        for (const char* name : {"start.sh", "redis.conf"}) {
            const std::string patched =
                with_added_line(name, with_added_line(name, script, "export A=b"), suspend_line);
            REQUIRE(added_line(patched) == suspend_line);
            REQUIRE(without_added_line(patched) == script);
        }
    }
}
