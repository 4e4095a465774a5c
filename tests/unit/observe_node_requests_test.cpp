#include "observe/node_requests.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::observe;
using redis::Request;
using redis::Value;

namespace {

Value text(std::string content) {
    return {Value::Type::string, std::move(content), 0, {}};
}
Value status(std::string content) {
    return {Value::Type::status, std::move(content), 0, {}};
}
Value error(std::string content) {
    return {Value::Type::error, std::move(content), 0, {}};
}
Value number(int64_t value) {
    return {Value::Type::integer, {}, value, {}};
}
Value list(std::vector<Value> elements) {
    return {Value::Type::array, {}, 0, std::move(elements)};
}
Value nil() {
    return {};
}

constexpr const char* info_of_master =
    "# Server\r\nredis_version:7.0.15\r\nrun_id:abc\r\nredis_mode:standalone\r\ntcp_port:6379\r\n"
    "# Memory\r\nused_memory:1000\r\n# Persistence\r\nloading:0\r\n"
    "# Replication\r\nrole:master\r\nmaster_repl_offset:42\r\nmaster_replid:aaaa\r\n";

// A command as COMMAND INFO describes it, with its ACL categories.
Value command(const std::string& name, std::vector<Value> categories) {
    return list({text(name), number(-1), list({}), number(0), number(0), number(0), list(std::move(categories))});
}

// What a 7.0 answers to the first questions.
struct Answers {
    Answers() {
        for (const Request& question : detail_requests()) {
            if (question[0] == "COMMAND") {
                std::vector<Value> commands;
                for (size_t i = 2; i < question.size(); i++)
                    commands.push_back(command(question[i], {status("@slow")}));
                replies.push_back(list(std::move(commands)));
            } else if (question[0] == "CONFIG") {
                replies.push_back(list({text("maxmemory"), text("of maxmemory"), text("masterauth"), text("s3cret"),
                                        text("requirepass"), text("s3cret")}));
            } else {
                replies.push_back(question == Request{"INFO", "all"} ? text(info_of_master)
                                  : question[0] == "ROLE"     ? list({text("master"), number(42), list({})})
                                  : question[0] == "ACL"      ? text("default")
                                  : question[0] == "MODULE"   ? list({})
                                  : question[0] == "CLIENT"
                                      ? text("id=3 addr=127.0.0.1:1 name=redisctl:0123456789ab age=1\n")
                                  : question[0] == "PUBSUB" ? list({text("__sentinel__:hello"), number(0)})
                                                            : text("cmdstat_set:calls=1\r\n"));
            }
        }
    }
    Value& to(const Request& question) {
        const auto questions = detail_requests();
        for (size_t i = 0; i < questions.size(); i++)
            if (questions[i] == question) return replies[i];
        throw std::out_of_range("not asked");
    }
    Value& to_command(const std::string& name) {
        const auto questions = detail_requests();
        for (size_t i = 0; i < questions.size(); i++)
            for (size_t n = 2; questions[i][0] == "COMMAND" && n < questions[i].size(); n++)
                if (questions[i][n] == name) return replies[i].elements[n - 2];
        throw std::out_of_range("not asked");
    }
    NodeState read() const {
        NodeState node;
        REQUIRE(read_node_details(replies, "redisctl:0123456789ab", node));
        return node;
    }
    std::vector<Value> replies;
};

const Request client_list = {"CLIENT", "LIST"};

}  // namespace

TEST_CASE("A node's answers become facts, its password a secret") {
    const NodeState node = Answers().read();
    CHECK(node.view->role == redis::Role::master);
    CHECK(node.view->master_offset == 42);
    CHECK(redis::count_of(node.info, "used_memory") == 1000);
    CHECK(node.own_user == "default");
    CHECK(node.writing_modules->empty());
    CHECK(node.connections->operations.empty());
    CHECK(node.connections->listeners == 0);
    CHECK(node.settings->at("maxmemory") == "of maxmemory");
    CHECK(node.link_password.reveal() == "s3cret");
    for (const auto& [name, value] : *node.settings) CHECK(value != "s3cret");
    CHECK(ability(node, "failover") == model::Ability::unknown);  // until it is asked
}

TEST_CASE("What a node does not permit stays unknown with its reason, the rest counts") {
    Answers answers;
    answers.to({"MODULE", "LIST"}) = error("NOPERM this user has no permissions to run the 'module|list' command");
    answers.to(client_list) = error("NOPERM this user has no permissions to run the 'client|list' command");
    answers.to({"CONFIG", "GET", "*"}) = error("ERR unknown command 'CONFIG', with args beginning with: 'GET'");
    const NodeState node = answers.read();
    CHECK(node.writing_modules.error().reason == "NOPERM");
    CHECK(node.connections.error().reason == "NOPERM");
    CHECK(node.settings.error().reason == "UNKNOWN_COMMAND");
    CHECK(node.view->role == redis::Role::master);
}

TEST_CASE("A node that cannot say what it is, is no node") {
    Answers answers;
    answers.to({"INFO", "all"}) = error("LOADING Redis is loading the dataset in memory");
    NodeState node;
    CHECK(read_node_details(answers.replies, "", node).error().reason == "LOADING");
    answers.replies.pop_back();
    CHECK(read_node_details(answers.replies, "", node).error().code == ErrorCode::protocol);
}

TEST_CASE("Others at work are known by the names of their connections") {
    Answers answers;
    answers.to(client_list) = text(
        "id=1 addr=127.0.0.1:1 name=redisctl:0123456789ab age=1\n"
        "id=2 addr=127.0.0.1:2 name=redisctl:ba9876543210 age=1\n"
        "id=3 addr=127.0.0.1:3 name=redisctl:replica-lag age=1\n"
        "id=4 addr=127.0.0.1:4 name=sentinel-0f0f-cmd age=1\n"
        "id=5 addr=127.0.0.1:5 name= age=1\nid=6 addr=127.0.0.1:6 name=redisctl:ba9876543210 age=1\n");
    answers.to({"PUBSUB", "NUMSUB", "__sentinel__:hello"}) = list({text("__sentinel__:hello"), number(3)});
    const NodeState node = answers.read();
    CHECK(node.connections->operations == std::vector<std::string>{"redisctl:ba9876543210"});
    CHECK(node.connections->sentinels == std::vector<std::string>{"sentinel-0f0f-cmd"});
    CHECK(node.connections->listeners == 3);
    CHECK_FALSE(names_operation("redisctl:failover"));
    CHECK_FALSE(names_operation("redisctl:0123456789aB"));
    CHECK_FALSE(names_operation("app"));
}

TEST_CASE("The vector sets of Redis 8 count as a module once they were used") {
    Answers answers;
    const Value vectors = list({text("name"), text("vectorset"), text("ver"), number(1)});
    const Value search = list({text("name"), text("search"), text("ver"), number(20)});
    answers.to({"MODULE", "LIST"}) = list({vectors, search});
    CHECK(*answers.read().writing_modules == std::vector<std::string>{"search"});
    answers.to({"INFO", "everything"}) = text("cmdstat_VADD:calls=1\r\n");
    CHECK(*answers.read().writing_modules == std::vector<std::string>{"search", "vectorset"});
    answers.to({"INFO", "everything"}) = error("NOPERM no");
    CHECK(*answers.read().writing_modules == std::vector<std::string>{"search", "vectorset"});
}

TEST_CASE("The modules that come with Redis 8 count only if they can write outside a command") {
    Answers answers;
    answers.to({"INFO", "all"}) = text(
        "# Server\r\nredis_version:8.2.1\r\nrun_id:abc\r\n# Persistence\r\nloading:0\r\n"
        "# Replication\r\nrole:master\r\n");
    std::vector<Value> modules;
    for (const char* name : {"bf", "timeseries", "ReJSON", "search", "graph"})
        modules.push_back(list({text("name"), text(name)}));
    answers.to({"MODULE", "LIST"}) = list(modules);
    answers.to({"INFO", "everything"}) = text("search_number_of_indexes:0\r\n");
    CHECK(*answers.read().writing_modules == std::vector<std::string>{"graph"});
    answers.to({"INFO", "everything"}) = text("search_number_of_indexes:2\r\n");
    CHECK(*answers.read().writing_modules == std::vector<std::string>{"graph", "search"});
}

TEST_CASE("The engine of EVAL is no module of Valkey 9, a file of its name is one") {
    Answers answers;
    const auto lua = [](const char* path) {
        return list(
            {text("name"), text("lua"), text("ver"), number(1), text("path"), text(path), text("args"), list({})});
    };
    answers.to({"MODULE", "LIST"}) = list({lua("lua")});
    CHECK(answers.read().writing_modules->empty());
    answers.to({"MODULE", "LIST"}) = list({lua("/usr/lib/lua.so")});
    CHECK(*answers.read().writing_modules == std::vector<std::string>{"lua"});
}

TEST_CASE("What the users of connected Sentinels may do is asked too: all of them must") {
    Answers answers;
    answers.to({"CLIENT", "LIST"}) = text(
        "id=3 name=sentinel-8f2a1b3c-cmd user=one\nid=4 name=sentinel-11111111-cmd user=two\nid=5 name= user=app\n");
    NodeState node = answers.read();
    CHECK(node.connections->sentinel_users == std::vector<std::string>{"one", "two"});
    const auto questions = permission_questions(node);
    REQUIRE(questions.size() == 28);
    CHECK(questions[13] == Request{"ACL", "DRYRUN", "one", "SLAVEOF", "NO", "ONE"});
    CHECK(questions[27] == Request{"ACL", "DRYRUN", "two", "CLIENT", "UNPAUSE"});
    std::vector<Value> replies(questions.size(), status("OK"));
    replies[18] = text("User one has no permissions to run the 'client|pause' command");
    replies[27] = error("ERR no");
    read_permissions(replies, node);
    CHECK(why_refuses_sentinels(node).empty());
    CHECK(node.sentinel_abilities["failover"] == model::Ability::yes);
    CHECK(node.sentinel_abilities["client|pause"] == model::Ability::denied);
    CHECK(node.sentinel_abilities["client|unpause"] == model::Ability::unknown);
}

TEST_CASE("A node refuses the orders of Sentinels whose user lacks a right, or that do not know a command's new name") {
    Answers answers;
    answers.to({"CLIENT", "LIST"}) = text("id=3 name=sentinel-8f2a1b3c-cmd user=watcher\n");
    NodeState node = answers.read();
    std::vector<Value> replies(permission_questions(node).size(), status("OK"));
    read_permissions(replies, node);
    CHECK(why_refuses_sentinels(node).empty());
    replies[13] = replies[14] = text("User watcher has no permissions to run this command");
    read_permissions(replies, node);
    CHECK(why_refuses_sentinels(node) ==
          "the Sentinels log in to this server as watcher, which is not allowed to run slaveof, config|rewrite (ACL "
          "SETUSER watcher +slaveof +config|rewrite)");

    answers.to_command("CONFIG") = nil();
    CHECK(why_refuses_sentinels(answers.read()) ==
          "config is renamed or disabled on this server: only Sentinels configured with the new name (sentinel "
          "rename-command) can reconfigure it");

    // Before 7.0 by the rules of the user.
    Answers old;
    std::string info = info_of_master;
    info.replace(info.find("7.0.15"), 6, "6.0.16");
    old.to({"INFO", "all"}) = text(info);
    old.to({"CLIENT", "LIST"}) = text("id=3 name=sentinel-8f2a1b3c-cmd user=watcher\n");
    node = old.read();
    REQUIRE(permission_questions(node) ==
            std::vector<Request>{{"ACL", "GETUSER", "default"}, {"ACL", "GETUSER", "watcher"}});
    const auto rules = [](const char* commands) {
        return list({text("flags"), list({text("on")}), text("commands"), text(commands)});
    };
    read_permissions({rules("+@all"), rules("-@all +multi +exec +config|rewrite +client|kill")}, node);
    CHECK(why_refuses_sentinels(node) ==
          "the Sentinels log in to this server as watcher, which is not allowed to run slaveof (ACL SETUSER watcher "
          "+slaveof)");
}

TEST_CASE("From 7.0 on the server is asked what our user may do") {
    Answers answers;
    answers.to_command("FAILOVER") = nil();  // renamed
    NodeState node = answers.read();
    const auto questions = permission_questions(node);
    REQUIRE(questions.size() == 11);
    CHECK(questions[0] == Request{"ACL", "DRYRUN", "default", "REPLICAOF", "NO", "ONE"});
    std::vector<Value> replies(questions.size(), status("OK"));
    replies[1] = text("User default has no permissions to run the 'replconf' command");
    replies[2] = error("NOPERM this user has no permissions to run the 'acl|dryrun' command");
    read_permissions(replies, node);
    CHECK(ability(node, "failover") == model::Ability::missing);
    CHECK(ability(node, "replicaof") == model::Ability::yes);
    CHECK(ability(node, "replconf") == model::Ability::denied);
    CHECK(ability(node, "psync") == model::Ability::unknown);
    CHECK(ability(node, "set") == model::Ability::yes);
    CHECK(ability(node, "nosuch") == model::Ability::unknown);
}

TEST_CASE("On 6.x the user's rules decide, the last that fits, before 6.0 everybody may") {
    Answers answers;
    std::string old_info = info_of_master;
    old_info.replace(old_info.find("7.0.15"), 6, "6.0.16");
    answers.to({"INFO", "all"}) = text(old_info);
    answers.to_command("CONFIG") = command("config", {status("@admin"), status("@dangerous")});
    answers.to_command("CLIENT") = command("client", {status("@admin")});
    answers.to_command("SET") = command("set", {status("@write")});
    NodeState node = answers.read();
    CHECK(permission_questions(node) == std::vector<Request>{{"ACL", "GETUSER", "default"}});
    read_permissions({list({text("flags"), list({text("on")}), text("commands"),
                            text("-@all +@write -set +wait +@admin -client +client|kill")})},
                     node);
    CHECK(ability(node, "set") == model::Ability::denied);
    CHECK(ability(node, "wait") == model::Ability::yes);
    CHECK(ability(node, "config|set") == model::Ability::yes);
    CHECK(ability(node, "client|kill") == model::Ability::yes);
    CHECK(ability(node, "client|pause") == model::Ability::denied);
    CHECK(ability(node, "exec") == model::Ability::denied);

    NodeState silent = answers.read();
    read_permissions({error("NOPERM no")}, silent);
    CHECK(ability(silent, "set") == model::Ability::unknown);

    old_info.replace(old_info.find("6.0.16"), 6, "5.0.14");
    answers.to({"INFO", "all"}) = text(old_info);
    answers.to({"ACL", "WHOAMI"}) = error("ERR unknown command `ACL`");
    node = answers.read();
    CHECK(permission_questions(node).empty());
    CHECK(ability(node, "config|set") == model::Ability::yes);
}

TEST_CASE("Permissions are not asked for one by one if every user is unrestricted") {
    Answers answers;
    answers.to_command("FAILOVER") = nil();
    answers.to(client_list) = text("id=3 name=sentinel-8f2a1b3c-cmd user=watcher\n");
    const auto with_watcher = [&](const std::string& rules) {
        answers.to({"ACL", "LIST"}) = list({text("user default on nopass ~* &* +@all"), text("user watcher " + rules)});
        return answers.read();
    };
    const NodeState node = with_watcher("on nopass ~* &* +@all");
    CHECK(permission_questions(node).empty());
    CHECK(ability(node, "replicaof") == model::Ability::yes);
    CHECK(ability(node, "failover") == model::Ability::missing);
    CHECK(node.sentinel_abilities.at("slaveof") == model::Ability::yes);
    CHECK_FALSE(permission_questions(with_watcher("on nopass ~* &* +@all -slaveof")).empty());
    CHECK_FALSE(permission_questions(with_watcher("on nopass ~app:* &* +@all")).empty());
}
