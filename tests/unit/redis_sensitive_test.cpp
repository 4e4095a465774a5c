#include "redis/client_list.h"
#include "redis/command_facts.h"
#include "redis/sensitive.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <vector>

using namespace redisctl::redis;

namespace {

Value text(std::string content) {
    return {Value::Type::string, std::move(content), 0, {}};
}

}  // namespace

TEST_CASE("passwords in commands are hidden, whatever the case, and nothing else is") {
    CHECK(without_secrets({"auth", "secret"}) == Request{"auth", "(hidden)"});
    CHECK(without_secrets({"AUTH", "user", "secret"}) == Request{"AUTH", "(hidden)", "(hidden)"});
    CHECK(without_secrets({"HELLO", "3", "AUTH", "user", "secret", "SETNAME", "me"}) ==
          Request{"HELLO", "3", "AUTH", "(hidden)", "(hidden)", "SETNAME", "me"});
    CHECK(without_secrets({"CONFIG", "SET", "hz", "10", "RequirePass", "secret"}) ==
          Request{"CONFIG", "SET", "hz", "10", "RequirePass", "(hidden)"});
    CHECK(without_secrets({"SENTINEL", "SET", "mymaster", "auth-pass", "secret"}) ==
          Request{"SENTINEL", "SET", "mymaster", "auth-pass", "(hidden)"});
    CHECK(without_secrets({"ACL", "SETUSER", "jane", ">secret", "on"}) ==
          Request{"ACL", "SETUSER", "jane", "(hidden)", "(hidden)"});
    CHECK(without_secrets({"MIGRATE", "h", "1", "key", "0", "10", "AUTH2", "u", "p", "KEYS", "a"}) ==
          Request{"MIGRATE", "h", "1", "key", "0", "10", "AUTH2", "(hidden)", "(hidden)", "KEYS", "a"});
    CHECK(without_secrets({"HELLO", "3", "AUTH"}) == Request{"HELLO", "3", "AUTH"});
    CHECK(without_secrets({"SET", "auth", "value"}) == Request{"SET", "auth", "value"});
    CHECK(without_secrets({}) == Request{});
}

TEST_CASE("a secret setting is recognized by the form of its name") {
    for (const std::string name :
         {"requirepass", "masterauth", "PrimaryAuth", "tls-key-file-pass", "tls-client-key-file-pass",
          "tls-alt-key-file-pass", "auth-pass", "sentinel-pass", "search-oss-global-password",
          "timeseries.OSS_GLOBAL_PASSWORD", "ldap.search_bind_passwd", "later-key-passphrase", "later-api-token"}) {
        CAPTURE(name);
        CHECK(is_secret_parameter(name));
    }
    for (const std::string name :
         {"masteruser", "auth-user", "sentinel-user", "tls-auth-clients", "tls-auth-clients-user", "tls-alt-key-file",
          "tracking-table-max-keys", "hash-seed", "ldap.auth_mode", "ldap.auth_enabled", "ldap.tls_key_path"}) {
        CAPTURE(name);
        CHECK(!is_secret_parameter(name));
    }
}

TEST_CASE("a word that only looks like a secret setting does not uncover the password after it") {
    CHECK(without_secrets({"SENTINEL", "SET", "redis-auth", "auth-pass", "secret"}) ==
          Request{"SENTINEL", "SET", "redis-auth", "auth-pass", "(hidden)"});
    CHECK(without_secrets({"CONFIG", "SET", "masteruser", "app-auth", "masterauth", "secret"}).back() == "(hidden)");
    CHECK(without_secrets({"CONFIG", "SET"}) == Request{"CONFIG", "SET"});
}

TEST_CASE("the passwords of modules and of slot migrations are hidden") {
    CHECK(without_secrets({"MODULE", "LOADEX", "ldap.so", "CONFIG", "ldap.search_bind_passwd", "secret"}) ==
          Request{"MODULE", "LOADEX", "ldap.so", "CONFIG", "ldap.search_bind_passwd", "(hidden)"});
    CHECK(without_secrets({"CLUSTER", "MIGRATESLOTS", "NODE", "a", "AUTH", "user", "secret"}) ==
          Request{"CLUSTER", "MIGRATESLOTS", "NODE", "a", "AUTH", "(hidden)", "(hidden)"});
}

TEST_CASE("commands that change roles, have no end, block or destroy are known by name") {
    CHECK(danger_of({"ReplicaOf", "no", "one"}) == Danger::changes_roles);
    CHECK(danger_of({"CLUSTER", "INFO"}) == Danger::none);
    CHECK(danger_of({"cluster", "failover"}) == Danger::changes_roles);
    CHECK(danger_of({"MONITOR"}) == Danger::session);
    CHECK(danger_of({"KEYS", "*"}) == Danger::blocks);
    CHECK(danger_of({"config", "get", "*"}) == Danger::none);
    CHECK(danger_of({"config", "set", "hz", "1"}) == Danger::destroys);
    CHECK(danger_of({"GET", "flushall"}) == Danger::none);
    CHECK(danger_of({}) == Danger::none);
}

TEST_CASE("whether a command may write is what the node says, save for scripts") {
    const auto entry = [](std::vector<Value> flags) {
        Value one{Value::Type::array,
                  {},
                  0,
                  {text("set"), {Value::Type::integer, {}, -3, {}}, {Value::Type::array, {}, 0, flags}}};
        return Value{Value::Type::array, {}, 0, {one}};
    };
    CHECK(may_write(entry({text("write"), text("denyoom")}), {"SET", "a", "b"}) == true);
    CHECK(may_write(entry({text("readonly")}), {"GET", "a"}) == false);
    CHECK(may_write(entry({text("noscript")}), {"EVAL", "return 1", "0"}) == true);
    CHECK(may_write(entry({text("readonly")}), {"EVAL_RO", "return 1", "0"}) == false);
    CHECK(may_write({Value::Type::array, {}, 0, {Value{}}}, {"NOSUCH"}) == std::nullopt);
    CHECK(may_write({Value::Type::error, "NOPERM", 0, {}}, {"SET"}) == std::nullopt);
}

TEST_CASE("a read is known by its name, or by the node's flag readonly") {
    const auto entry = [](const char* flag) {
        const Value flags{Value::Type::array, {}, 0, {text(flag)}};
        return Value{Value::Type::array, {}, 0, {{Value::Type::array, {}, 0, {text("name"), {}, flags}}}};
    };
    CHECK(only_reads({"config", "GET", "hz"}) == true);
    CHECK(only_reads({"ACL", "LOG", "10"}) == true);
    CHECK(only_reads({"ACL", "LOG", "Reset"}) == false);
    CHECK(only_reads({"CONFIG"}) == false);
    CHECK(only_reads({"GET", "a"}) == std::nullopt);
    CHECK(only_reads(entry("readonly"), {"GET", "a"}) == true);
    CHECK(only_reads(entry("pubsub"), {"PUBLISH", "a", "b"}) == false);
    CHECK(only_reads(entry("readonly"), {"MEMORY", "PURGE"}) == false);
    CHECK(only_reads(entry("readonly"), {"EVAL_RO", "return 1", "0"}) == false);
    CHECK(only_reads({Value::Type::array, {}, 0, {Value{}}}, {"NOSUCH"}) == false);
    CHECK(only_reads({Value::Type::error, "NOPERM", 0, {}}, {"GET", "a"}) == std::nullopt);
}

TEST_CASE("CLIENT LIST is read by field, and what is missing is unknown") {
    const auto clients = read_client_list(
        text("id=3 addr=10.0.0.7:50000 name=web age=9 idle=0 flags=b db=2 sub=0 omem=7 cmd=blpop user=app\n"
             "id=4 addr=[::1]:6379 flags=S cmd=psync\nid=5 addr=/run/redis.sock:0 flags=P\n"
             "nonsense\nid=x addr=1.2.3.4:5\n"));
    REQUIRE(clients);
    REQUIRE(clients->size() == 3);
    const ConnectedClient& first = clients->front();
    CHECK(first.host() == "10.0.0.7");
    CHECK(first.name == "web");
    CHECK(first.database == 2);
    CHECK(first.blocked);
    CHECK(first.type == "normal");
    CHECK(first.output_bytes == 7);
    CHECK(clients->at(1).host() == "[::1]");
    CHECK(clients->at(1).type == "replica");
    CHECK(clients->at(1).age_seconds == std::nullopt);
    CHECK(clients->at(2).type == "pubsub");
    CHECK(!read_client_list({Value::Type::integer, {}, 1, {}}));
}

TEST_CASE("applications are those who are neither a node, nor a Sentinel, nor redisctl") {
    const auto clients = read_client_list(
        text("id=1 addr=a:1 name=\nid=2 addr=a:2 name=redisctl-dashboard\nid=3 addr=a:3 flags=P\n"
             "id=4 addr=a:4 name=redisctl:status\nid=5 addr=a:5 name=sentinel-2c0f1a-cmd\n"
             "id=6 addr=a:6 name=sentinel-2c0f1a-pubsub flags=P\nid=7 addr=a:7 flags=S\nid=8 addr=a:8 flags=M\n"));
    REQUIRE(clients);
    std::vector<int64_t> applications;
    for (const ConnectedClient& client : *clients)
        if (client.is_application()) applications.push_back(client.id);
    CHECK(applications == std::vector<int64_t>{1, 2, 3});
}
