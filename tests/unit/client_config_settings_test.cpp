#include "client_config/settings.h"
#include "tests/unit/upstream.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::clients;
using namespace redisctl::testing;
using Texts = std::vector<std::string>;

namespace {

Settings of(const Upstream& upstream, const std::string& library = "uri", bool with_secrets = false) {
    SettingsWish options;
    options.library = library;
    options.with_secrets = with_secrets;
    return client_settings(upstream, options);
}

Texts codes(const Settings& settings) {
    Texts out;
    for (const Finding& finding : settings.findings) out.push_back(finding.code);
    return out;
}

Upstream with_sentinels() {
    auto upstream = pods(3);
    upstream.master_name = "mymaster";
    upstream.known_sentinels = 3;
    for (size_t i = 0; i < 3; i++) {
        UpstreamNode node;
        node.name = "redis-" + std::to_string(i) + "/sentinel";
        node.address = {"redis-" + std::to_string(i) + ".redis-headless.shop.svc", 26379};
        upstream.sentinels.push_back(node);
    }
    set_password(upstream, "secret");
    upstream.sentinel = upstream.redis;
    return upstream;
}

}  // namespace

TEST_CASE("The Service that leads to the master is what clients are told") {
    auto upstream = pods(3);
    upstream.master_service = UpstreamService{"redis-master.shop.svc", 6379, true, "redis-master"};
    upstream.replica_service = UpstreamService{"redis-replicas.shop.svc", 6379, true, "redis-replicas"};
    auto settings = of(upstream);
    CHECK(settings.text == "redis://redis-master.shop.svc:6379/0\n");
    CHECK(settings.access.reads->host == "redis-replicas.shop.svc");
    CHECK(codes(settings) == Texts{"CLIENTS_MUST_RETRY", "CLIENTS_INSIDE_ONLY"});
    CHECK(of(upstream, "redis-py")
              .text.find("reads = Redis(connection_pool=ConnectionPool(host=\"redis-replicas.shop.svc\"") !=
          std::string::npos);
    upstream.master_service->leads_there = false;
    CHECK(codes(of(upstream, "go-redis")) == Texts{"CLIENTS_SERVICE_ASTRAY", "CLIENTS_INSIDE_ONLY"});
    upstream.tls = true;
    CHECK(of(upstream).text == "rediss://redis-master.shop.svc:6379/0\n");
}

TEST_CASE("With TLS: the CA, a client's certificate where the servers ask for one, and a name that can be verified") {
    auto upstream = pods(3);
    upstream.master_service = UpstreamService{"redis-master.shop.svc", 6379, true, "redis-master"};
    upstream.tls = true;
    CHECK(of(upstream, "redis-py").text.find("    ssl_ca_certs=\"ca.crt\",\n") != std::string::npos);
    CHECK(codes(of(upstream, "redis-py")) == Texts{"CLIENTS_INSIDE_ONLY"});
    upstream.client_certificate = true;
    upstream.master_service->certified = false;
    CHECK(of(upstream, "redis-py")
              .text.find("ssl_ca_certs=\"ca.crt\", ssl_certfile=\"tls.crt\", ssl_keyfile=\"tls.key\"") !=
          std::string::npos);
    CHECK(of(upstream, "celery").text.find("\"ssl_certfile\": \"tls.crt\"") != std::string::npos);
    CHECK(of(upstream, "go-redis").text.find("tls.LoadX509KeyPair") != std::string::npos);
    CHECK(codes(of(upstream, "redis-py")) == Texts{"CLIENTS_CERTIFICATE_NAME", "CLIENTS_INSIDE_ONLY"});
}

TEST_CASE("Without a Service it is the master of now, which is told") {
    auto upstream = pods(2);
    CHECK(of(upstream).text == "redis://redis-0.redis-headless.shop.svc:6379/0\n");
    CHECK(codes(of(upstream, "redis-py")) == Texts{"CLIENTS_FOLLOW_NO_SWITCH", "CLIENTS_INSIDE_ONLY"});
    upstream.nodes[0].stays = false;
    CHECK(codes(of(upstream, "redis-py")) ==
          Texts{"CLIENTS_FOLLOW_NO_SWITCH", "CLIENTS_POD_IP", "CLIENTS_INSIDE_ONLY"});
    upstream.master.clear();
    CHECK(of(upstream).text.empty());
    CHECK(codes(of(upstream)) == Texts{"CLIENTS_NO_MASTER"});
    upstream.master = "10.9.9.9:6379";
    REQUIRE(codes(of(upstream)) == Texts{"CLIENTS_NO_MASTER"});
    CHECK(of(upstream).findings.front().message ==
          "the master 10.9.9.9:6379 is not a node of this instance, so its address for clients is unknown");
    // One node has no switch to follow.
    CHECK(codes(of(pods(1), "redis-py")) == Texts{"CLIENTS_INSIDE_ONLY"});
}

TEST_CASE("Sentinels: their Service where there is one, else each of them") {
    auto upstream = with_sentinels();
    auto settings = of(upstream);
    CHECK(
        settings.text ==
        "redis-sentinel://:$REDIS_PASSWORD@redis-0.redis-headless.shop.svc:26379,redis-1.redis-headless.shop.svc:26379,"
        "redis-2.redis-headless.shop.svc:26379/0#mymaster\n");
    upstream.sentinel_service = UpstreamService{"redis.shop.svc", 26379, true, "redis"};
    // Clients that ask Sentinels do not use the master's Service, so it is only offered.
    upstream.master_service = UpstreamService{"redis-master.shop.svc", 6379, true, "redis-master"};
    settings = of(upstream, "go-redis");
    CHECK(settings.text ==
          "client := redis.NewFailoverClient(&redis.FailoverOptions{\n\tMasterName: \"mymaster\",\n"
          "\tSentinelAddrs: []string{\"redis.shop.svc:26379\"},\n\tSentinelPassword: "
          "os.Getenv(\"REDIS_SENTINEL_PASSWORD\"),\n"
          "\tPassword: os.Getenv(\"REDIS_PASSWORD\"),\n\tDB: 0,\n"
          "\t// A retried command may have run already: an INCR or LPUSH can count twice.\n"
          "\tMaxRetries: 10, MinRetryBackoff: 10 * time.Millisecond, MaxRetryBackoff: 200 * time.Millisecond,\n})\n");
    CHECK(codes(settings) == Texts{"CLIENTS_MASTER_SERVICE", "CLIENTS_INSIDE_ONLY"});
}

TEST_CASE("Java: two passwords, and a user") {
    auto upstream = with_sentinels();
    upstream.redis.login->user = "app";
    const auto lettuce = of(upstream, "lettuce").text;
    CHECK(lettuce.find(".sentinel(\"redis-0.redis-headless.shop.svc\", 26379, \"mymaster\", "
                       "System.getenv(\"REDIS_SENTINEL_PASSWORD\"))\n") != std::string::npos);
    CHECK(lettuce.find(".withSentinel(\"redis-2.redis-headless.shop.svc\", 26379, "
                       "System.getenv(\"REDIS_SENTINEL_PASSWORD\"))\n") != std::string::npos);
    CHECK(lettuce.find(".withAuthentication(\"app\", System.getenv(\"REDIS_PASSWORD\"))\n") != std::string::npos);
    const auto jedis = of(upstream, "jedis", true).text;
    CHECK(jedis.find("    .user(\"app\")\n    .password(\"secret\")\n    .database(0)\n") != std::string::npos);
    CHECK(jedis.find(".masterName(\"mymaster\")\n    .sentinels(Set.of(new HostAndPort(") != std::string::npos);
}

TEST_CASE("What clients of Sentinels should know") {
    auto upstream = with_sentinels();
    upstream.sentinel = {};
    upstream.known_sentinels = 5;
    upstream.sentinels_miss_master = true;
    upstream.sentinels[1].stays = false;
    upstream.passwords_differ = true;
    CHECK(codes(of(upstream, "go-redis")) == Texts{"CLIENTS_SENTINEL_OPEN", "CLIENTS_SENTINEL_BLIND",
                                                   "CLIENTS_FEW_SENTINELS", "CLIENTS_POD_IP",
                                                   "CLIENTS_PASSWORDS_DIFFER", "CLIENTS_INSIDE_ONLY"});
}

TEST_CASE("A URI cannot hold the Sentinels' user, and says so") {
    auto upstream = with_sentinels();
    CHECK(std::ranges::count(codes(of(upstream, "uri")), "CLIENTS_SENTINEL_USER") == 0);
    upstream.sentinel.login->user = "sentinel";
    CHECK(std::ranges::count(codes(of(upstream, "uri")), "CLIENTS_SENTINEL_USER") == 1);
    CHECK(std::ranges::count(codes(of(upstream, "env")), "CLIENTS_SENTINEL_USER") == 0);
}

TEST_CASE("Reads: the replicas' Service, else each replica with a link") {
    auto upstream = pods(3);
    upstream.nodes[1].linked = upstream.nodes[2].linked = upstream.replicated = true;
    SettingsWish wish;
    wish.reads = true;
    CHECK(client_settings(upstream, wish).uris ==
          Texts{"redis://redis-1.redis-headless.shop.svc:6379/0", "redis://redis-2.redis-headless.shop.svc:6379/0"});
    for (const std::string& library : client_libraries()) {
        wish.library = library;
        const Settings settings = client_settings(upstream, wish);
        INFO(library);
        CHECK((settings.text.find("redis-2.redis-headless.shop.svc") != std::string::npos) == has_reads(library));
    }
    upstream.nodes[1].linked = false;
    upstream.replica_service = UpstreamService{"redis-replicas.shop.svc", 6379, false, "redis-replicas"};
    wish.library = "go-redis";
    CHECK(client_settings(upstream, wish)
              .text.starts_with(
                  "reads := redis.NewClient(&redis.Options{\n\tAddr: \"redis-2.redis-headless.shop.svc:6379\",\n"));
    upstream.replica_service->leads_there = true;
    CHECK(codes(client_settings(upstream, wish)) == Texts{"CLIENTS_INSIDE_ONLY"});
    CHECK(client_settings(upstream, wish).access.replicas ==
          std::vector<net::HostPort>{{"redis-replicas.shop.svc", 6379}});
}

TEST_CASE("Reads through Sentinels, where the library asks them for replicas") {
    auto upstream = with_sentinels();
    upstream.nodes[1].linked = upstream.replicated = true;
    SettingsWish wish;
    wish.reads = true;
    wish.library = "go-redis";
    CHECK(client_settings(upstream, wish).text.find("\tReplicaOnly: true,\n") != std::string::npos);
    wish.library = "lettuce";
    CHECK(client_settings(upstream, wish).text.ends_with("reads.setReadFrom(ReadFrom.REPLICA_PREFERRED);\n"));
    wish.library = "jedis";
    CHECK(client_settings(upstream, wish)
              .text.ends_with("    .hostAndPort(new HostAndPort(\"redis-1.redis-headless.shop.svc\", 6379))\n"
                              "    .clientConfig(config)\n    .build();\n"));
}

TEST_CASE("Outside the cluster Sentinels help only who gets to the master that they name") {
    auto upstream = with_sentinels();
    upstream.outside = true;
    CHECK(client_settings(upstream, {}).access.way == Way::sentinel);
    upstream.told_inside = "10.1.2.0:6379";
    upstream.master_service = UpstreamService{"203.0.113.7", 6379, true, "redis-master"};
    const Settings settings = client_settings(upstream, {});
    CHECK(settings.text == "redis://:$REDIS_PASSWORD@203.0.113.7:6379/0\n");
    CHECK(codes(settings) == Texts{"CLIENTS_SENTINELS_TELL_INSIDE", "CLIENTS_MUST_RETRY"});
    upstream.master_service.reset();
    upstream.nodes.clear();
    CHECK(codes(client_settings(upstream, {})) == Texts{"CLIENTS_SENTINELS_TELL_INSIDE", "CLIENTS_NO_WAY_IN"});
}

TEST_CASE("Behind HAProxy, clients need its address and the Redis login, and nothing of the Sentinels or of TLS") {
    auto upstream = with_sentinels();
    upstream.tls = upstream.sentinel_tls = upstream.client_certificate = true;
    SettingsWish options;
    options.haproxy = net::HostPort{"proxy", 7000};
    CHECK(client_settings(upstream, options).text == "redis://:$REDIS_PASSWORD@proxy:7000/0\n");
    CHECK(codes(client_settings(upstream, options)) == Texts{"CLIENTS_MUST_RETRY", "HAPROXY_PLAIN_CLIENTS"});
    options.haproxy_tls = options.reads = true;
    CHECK(client_settings(upstream, options).text == "rediss://:$REDIS_PASSWORD@proxy:7000/0\n");
    CHECK(codes(client_settings(upstream, options)).empty());
    options.reads = false;
    for (const std::string& library : client_libraries()) {
        options.library = library;
        const std::string text = client_settings(upstream, options).text;
        INFO(text);
        CHECK(text.find("proxy") != std::string::npos);
        CHECK(text.find("SENTINEL") == std::string::npos);
        CHECK(text.find("tls.crt") == std::string::npos);
    }
}

TEST_CASE("Unlimited retries on READONLY are printed only where a reconnect reaches the new master") {
    for (const char* library : {"ioredis", "lettuce"}) {
        CHECK(of(with_sentinels(), library).text.find("READONLY") != std::string::npos);
        CHECK(of(pods(2), library).text.find("READONLY") == std::string::npos);
    }
}
