// Charts and operators without known marks: what is read from their pods, Services and Sentinels.
#include "model/addresses.h"
#include "model/home.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;

namespace {

using Codes = std::vector<std::string>;

const kube::Labels shop_labels{{"release", "shop"}, {"app", "store"}};

fleet::Listed shop(bool with_sentinels) {
    fleet::Listed listed;
    for (int i = 0; i < 3; i++) {
        const std::string name = "store-" + std::to_string(i);
        listed.pods.push_back(pod(name,
                                  with(shop_labels, {{std::string(kube::pod_name_label), name}, {"store", "replica"}}),
                                  "10.0.1." + std::to_string(i)));
        listed.pods.back().containers[0].ports = {{"redis", 6379}};
        listed.pods.back().containers[0].env = {env_secret("AUTH", "store", "auth")};
        if (with_sentinels) listed.pods.back().containers.push_back(sentinel_container());
    }
    return listed;
}

kube::Service pinned_service(const std::string& name, int ordinal) {
    const std::string number = std::to_string(ordinal);
    return service(name, with(shop_labels, {{std::string(kube::pod_name_label), "store-" + number}}), 6379,
                   "10.96.0." + number);
}

void add_haproxy(fleet::Listed& listed, const kube::Labels& labels) {
    listed.pods.push_back(deployment_pod("front", "a", labels, "10.0.2.1", container("haproxy", {"haproxy"}, 6379)));
    listed.services.push_back(service("front", labels));
}

World world_of(fleet::Listed listed) {
    make_slices(listed);
    return World(std::move(listed));
}

std::map<std::string, std::string> types_in(const InstanceState& state) {
    std::map<std::string, std::string> types;
    for (const auto& one : state.routes) types[one.name] = one.type;
    return types;
}

redis::SentinelMaster monitored(const std::string& host, const std::vector<std::string>& replicas) {
    redis::SentinelMaster master;
    master.name = "main";
    master.host = host;
    master.port = 6379;
    master.memory.emplace();
    for (const std::string& replica : replicas) {
        master.memory->replicas.emplace_back().host = replica;
        master.memory->replicas.back().port = 6379;
    }
    return master;
}

}  // namespace

TEST_CASE("Where Sentinels run there is no home pod, whatever the pods resemble") {
    auto listed = shop(true);
    listed.services = {pinned_service("write", 0)};
    for (auto& one : listed.pods) {
        one.subdomain = "store";
        one.containers[0].args = {"/data/conf/valkey.conf"};
        one.init_containers = {container("setup-replication", {"sh"})};
    }
    World world = world_of(std::move(listed));
    CHECK(world.look().system == "sentinel");
    CHECK(model::home_pod(world.look(), "sb-replica").empty());
}

TEST_CASE("A start script that names pod 0 as the master shows a fixed master") {
    auto listed = shop(false);
    CHECK(world_of(listed).look().system == "generic");
    for (auto& one : listed.pods)
        one.init_containers = {container("init", {"sh", "-c", "echo replicaof store-0.store 6379"})};
    CHECK(world_of(listed).look().system == "fixed-master");
}

TEST_CASE("A start script is also read from a ConfigMap") {
    const auto system_with = [](const std::string& script) {
        World world = world_of(shop(false));
        world.instance().mounted_files = {"maxmemory 1gb", script};
        return world.look().system;
    };
    CHECK(system_with("MASTER=\"store-0\"\nexec redis-server --replicaof $MASTER 6379") == "fixed-master");
    CHECK(system_with("echo REPLICAOF ${HOSTNAME%-*}-0.store 6379 >> redis.conf") == "fixed-master");
    CHECK(system_with("# replicaof store-0.store 6379") == "generic");
    CHECK(system_with("for p in store-0 store-1; do ask $p; done\nreplicaof $found store-1.store") == "generic");
}

TEST_CASE("The DNS name and the IP address of a deleted master are no disagreement") {
    const auto disagree = [](const std::string& one, const std::string& other) {
        World world = world_of(shop(false));
        for (const char* name : {"store-0", "store-1", "store-2"}) {
            world.view(name) = replica_view(name, name == std::string("store-0") ? one : other, 6379);
            world.view(name).link_up = false;
        }
        const auto state = world.look();
        CHECK(finding(state, "NO_MASTER"));
        return finding(state, "MASTER_DISAGREEMENT").has_value();
    };
    CHECK(!disagree("store-3.store", "10.0.1.3"));
    CHECK(!disagree("store-3.store", "store-3.store.default.svc.cluster.local"));
    CHECK(disagree("10.0.1.3", "10.0.1.33"));
    CHECK(disagree("store-3.store", "store-4.store"));
}

TEST_CASE("A proxy of the release that is scaled to zero is still a finding") {
    auto listed = shop(true);
    for (auto& one : listed.pods) one.containers.back().ports = {{"tcp", 26379}};
    listed.services = {service("front", {{"release", "shop"}, {"component", "proxy"}})};
    listed.services[0].meta.labels = {{"release", "shop"}};
    listed.services[0].ports[0].target_port = "tcp";
    const auto state = world_of(listed).look();
    CHECK(types_in(state)["front"] == "proxy");
    CHECK(finding(state, "PROXY_DOWN"));

    listed.services[0].selector = {{"release", "shop"}, {"app", "another-store"}};
    CHECK(world_of(listed).look().routes.empty());
}

TEST_CASE("A Service's type comes from its selector and targetPort, whatever its name") {
    auto listed = shop(true);
    for (auto& one : listed.pods) {
        one.containers.push_back(container("exporter", {"exporter"}));
        one.containers.back().ports = {{"http", 9121}};
        one.containers.push_back(container("haproxy", {"haproxy"}));
        one.containers.back().ports = {{"front", 6380}};
    }
    listed.services = {service("store-replication", with(shop_labels, {{"store", "replica"}})),
                       service("store-master", shop_labels),
                       service("redis", shop_labels, 80),
                       service("sentinel", shop_labels, 81),
                       pinned_service("red", 0),
                       pinned_service("green", 1),
                       pinned_service("blue", 2)};
    listed.services[1].ports[0].target_port = "front";
    listed.services[2].ports[0].target_port = "http";
    listed.services[3].ports[0].target_port = "redis";
    const auto state = world_of(std::move(listed)).look();
    CHECK(types_in(state) == std::map<std::string, std::string>{{"store-replication", "all"},
                                                                {"store-master", "proxy"},
                                                                {"redis", "other"},
                                                                {"sentinel", "all"},
                                                                {"red", "other"},
                                                                {"green", "other"},
                                                                {"blue", "other"}});
    CHECK(codes(state).empty());
}

TEST_CASE("A per-pod Service names its pod also while that is unready or terminating") {
    auto listed = shop(true);
    listed.services = {pinned_service("announce-0", 0), pinned_service("announce-1", 1)};
    listed.pods[1].ready = false;
    listed.pods[0].meta.terminating = true;
    World world = world_of(std::move(listed));
    const model::AddressBook book(world.look());
    CHECK(book.find("10.96.0.1", 6379, world.node("store-2")) == world.index("store-1"));
    CHECK(book.find("10.96.0.0", 6379, world.node("store-2")) == 0);
    world.sentinel(0).masters[0].known_sentinels = 2;
    CHECK_FALSE(finding(world.look(), "SENTINEL_GHOSTS"));
}

TEST_CASE("A proxy belongs to the instance whose release or Secret it shares") {
    auto listed = shop(true);
    add_haproxy(listed, {{"app", "front"}});
    CHECK(world_of(listed).instance().proxies.empty());
    listed.pods.back().containers[0].env = {env_secret("AUTH", "store", "auth")};
    CHECK(types_in(world_of(listed).look()).at("front") == "proxy");

    listed.services.back().ports = {{"http", 80, {}}};
    CHECK(world_of(listed).instance().helpers.empty());
}

TEST_CASE("A dead proxy is a finding") {
    auto listed = shop(true);
    add_haproxy(listed, {{"release", "shop"}, {"app", "store-haproxy"}});
    listed.services.back().meta.labels = shop_labels;
    World world = world_of(listed);
    world.answers().proxies = {{"run-0", false}};
    CHECK(world.look().routes[0].routes_to == "master");
    CHECK(codes(world.look()).empty());
    world.answers().proxies = {{"", true}};
    CHECK(codes(world.look()) == Codes{"PROXY_DOWN"});

    listed.pods.back().ready = false;
    CHECK(codes(world_of(listed).look()) == Codes{"PROXY_DOWN", "HELPER_NOT_READY"});
    listed.pods.pop_back();
    CHECK(codes(world_of(listed).look()) == Codes{"PROXY_DOWN"});
}

TEST_CASE("A helper that a selector matches is no endpoint without the named port") {
    auto listed = shop(true);
    listed.pods.push_back(deployment_pod("discovery", "a", shop_labels, "10.0.2.1", container("loop", {"sleep"})));
    for (auto& one : listed.pods) one.meta.labels["app"] = "redis";
    listed.services = {service("store", {{"app", "redis"}})};
    listed.services[0].ports[0].target_port = "redis";
    World world = world_of(std::move(listed));
    CHECK(world.instance().helpers.size() == 1);
    CHECK(world.look().routes[0].routes_to == "all");
}

TEST_CASE("Sentinels belong to the instance that has most of what they monitor") {
    const auto inventory = fleet::make_inventory(both(shop(false), sb_replica("other", "other", 3, 7)));
    const auto owner = [&](const std::vector<redis::SentinelMaster>& masters) {
        const auto* found = model::monitored_instance(inventory.instances, inventory.instances[0].nodes[0], masters);
        return found != nullptr ? found->name : "";
    };
    CHECK(owner({monitored("other-0.other-headless.default.svc.cluster.local", {})}) == "other");
    CHECK(owner({monitored("10.9.9.9", {"10.0.1.1"})}) == "shop");              // the master is gone
    CHECK(owner({monitored("10.0.7.0", {"10.0.1.1", "10.0.1.2"})}) == "shop");  // another pod has its IP
    CHECK(owner({monitored("10.9.9.9", {})}).empty());
}

TEST_CASE("A selector narrows the servers, and keeps their Sentinels") {
    auto inventory = fleet::make_inventory(both(hand_written(), shop(true)));
    fleet::keep_selected(inventory, {"default/redis-slave-1", "default/store-2"});
    REQUIRE(inventory.instances.size() == 2);
    for (const fleet::Instance& instance : inventory.instances) {
        CHECK(instance.nodes.size() == 1);
        CHECK(instance.sentinels.size() == 3);
    }
    fleet::keep_selected(inventory, {"default/store-2"});
    CHECK(inventory.instances.size() == 1);
}

TEST_CASE("Workloads that name the master's Service stay one instance while the master is gone") {
    fleet::Listed listed;
    listed.pods = {pod("east-0", {}, "10.0.1.1"), pod("west-0", {}, "10.0.1.2")};
    for (auto& one : listed.pods) one.containers[0].args = {"--replicaof", "origin", "6379"};
    listed.services = {service("origin", {{"app", "origin"}})};
    CHECK(fleet::make_inventory(std::move(listed)).instances.size() == 1);
}
