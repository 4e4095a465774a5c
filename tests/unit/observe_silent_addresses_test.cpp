#include "observe/members/silent_addresses.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;

namespace {

// Servers with one history, all on the same port.
struct SamePortHosts {
    static constexpr uint16_t port = 6379;

    void add_silent(const std::string& host) {
        nodes.emplace_back().name = host;
        nodes.back().address = {host, port};
        views.nodes.emplace_back(fail(ErrorCode::unreachable, "no route"));
    }

    void add(const std::string& host, const std::string& master, const std::vector<std::string>& replicas = {}) {
        redis::NodeView view;
        view.replid = "history";
        view.role = master.empty() ? redis::Role::master : redis::Role::replica;
        view.master_host = master;
        view.master_port = port;
        view.link_up = !master.empty();
        for (const std::string& replica : replicas) view.replicas.push_back({replica, port, "online", 0, 0});
        add_silent(host);
        views.nodes.back() = view;
        own[host] = {"", port};
    }

    std::string owner_of(const std::string& host) const {
        SamePortHosts all = *this;
        all.add_silent(host);
        const auto alias = observe::find_proven_alias(all.nodes, all.views, nodes.size(), own);
        return alias ? nodes[alias->owner].name : "";
    }

    std::vector<fleet::Node> nodes;
    model::Answers views;
    observe::OwnAddresses own;
};

}  // namespace

TEST_CASE("A silent master is not its own replica, even if the replica announces that address") {
    SamePortHosts hosts;
    hosts.add("a", "m");
    CHECK(hosts.owner_of("m").empty());
    hosts.own["a"].host = "m";
    CHECK(hosts.owner_of("m").empty());
}

TEST_CASE("A silent master is not a sibling that has replicas") {
    SamePortHosts hosts;
    hosts.add("a", "m");
    hosts.add("b", "m", {"c"});
    CHECK(hosts.owner_of("m").empty());
    CHECK(hosts.owner_of("c").empty());
}

TEST_CASE("The silent middle of a chain is neither of its ends") {
    SamePortHosts hosts;
    hosts.add("m", "", {"middle-ip"});
    hosts.add("a", "middle-name");
    CHECK(hosts.owner_of("middle-ip").empty());
    CHECK(hosts.owner_of("middle-name").empty());
}

TEST_CASE("The source address of a link identifies both of its ends") {
    SamePortHosts hosts;
    hosts.add("m", "", {"inner-a", "inner-b"});
    hosts.add("a", "inner-m");
    hosts.own["a"].host = "inner-a";
    CHECK(hosts.owner_of("inner-m") == "m");
    CHECK(hosts.owner_of("inner-a") == "a");
    CHECK(hosts.owner_of("inner-b").empty());
}

TEST_CASE("A linked replica is identified before its master reports it online") {
    SamePortHosts hosts;
    hosts.add("m", "", {"announced"});
    hosts.views.nodes.front()->replicas.front().state = "wait_bgsave";
    hosts.add("a", "m");
    hosts.own["a"].host = "announced";
    CHECK(hosts.owner_of("announced") == "a");
}

TEST_CASE("Behind source NAT a replica is identified only if one entry remains for it") {
    SamePortHosts hosts;
    hosts.add("a", "m");
    SUBCASE("one entry") {
        hosts.add("m", "", {"gateway"});
        CHECK(hosts.owner_of("gateway") == "a");
        CHECK(hosts.owner_of("former-replica").empty());
    }
    SUBCASE("two entries") {
        hosts.add("m", "", {"gateway", "other"});
        CHECK(hosts.owner_of("gateway").empty());
    }
}
