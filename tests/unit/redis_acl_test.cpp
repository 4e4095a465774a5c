#include "redis/acl.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

using namespace redisctl;
using redis::Value;

namespace {

redis::AclUser acl_user(const std::string& rules) {
    const Value line{Value::Type::string, "user shop " + rules, 0, {}};
    return redis::read_acl_users({Value::Type::array, {}, 0, {line}})->at("shop");
}

using Rules = std::vector<std::string>;

// The SHA-256 of "abc".
const std::string hash_of_abc = "#ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

}  // namespace

TEST_CASE("An ACL user accepts the passwords whose hashes it has, if it is enabled") {
    CHECK(acl_user("on " + hash_of_abc).accepts(Secret("abc")));
    CHECK(!acl_user("on " + hash_of_abc).accepts(Secret("abd")));
    CHECK(!acl_user("off " + hash_of_abc).accepts(Secret("abc")));
    CHECK(acl_user("on nopass").accepts(Secret()));
}

TEST_CASE("The last matching ACL rule decides, and a selector is an alternative") {
    const redis::AclUser user = acl_user("on ~a:* -@all +@read -hget +config|get (~b:* resetchannels -@all +set)");
    CHECK(user.lacks("get", {"@read"}).empty());
    CHECK(user.lacks("hget", {"@read"}) == Rules{"+hget"});
    CHECK(user.lacks("config|get", {"@admin"}).empty());
    CHECK(user.lacks("config|set", {"@admin"}) == Rules{"+config|set"});
    CHECK(user.lacks("set", {"@write"}).empty());
}

TEST_CASE("A pattern counts only in a selector that permits the command") {
    const redis::AclUser user = acl_user("on ~a:* resetchannels -@all +get +publish (~b:* &news -@all +set)");
    CHECK(user.lacks("get", {"@read"}, {.keys = {"~a:*", "~b:*"}}) == Rules{"~b:*"});
    CHECK(user.lacks("set", {"@write"}, {.keys = {"~a:*", "~b:*"}}) == Rules{"~a:*"});
    CHECK(user.lacks("publish", {"@pubsub"}, {.channels = {"&news"}}) == Rules{"&news"});
    CHECK(acl_user("on ~a -@all +get (~b -@all +set)") != acl_user("on ~b -@all +get (~a -@all +set)"));
}

TEST_CASE("A wider key pattern covers a narrower one") {
    const auto covers = [](const std::string& granted, const std::string& needed) {
        return acl_user("on +@all " + granted).lacks("get", {"@read"}, {.keys = {needed}}).empty();
    };
    CHECK(covers("~*", "%W~[ab]*"));
    CHECK(covers("~a*", "%R~app:*"));
    CHECK(covers("%R~a?", "%R~ab"));
    CHECK(!covers("%R~*", "~app:*"));
    CHECK(!covers("~a?", "~a*"));
    CHECK(!covers("~app:*", "~a*"));
}

TEST_CASE("A user without channel rules is one of Redis 6.0, and may use all channels") {
    const auto may_greet = [](const std::string& rules) {
        return acl_user(rules).lacks("publish", {"@pubsub"}, {.channels = {"&__sentinel__:hello"}}).empty();
    };
    CHECK(may_greet("on ~* +@all"));
    CHECK(!may_greet("on resetchannels +@all"));
    CHECK(may_greet("on resetchannels &__sentinel__:* +@all"));
}

TEST_CASE("The age of an ACL LOG entry keeps its milliseconds") {
    redis::Value log;
    redis::Value& entry = log.elements.emplace_back();
    for (const char* text : {"age-seconds", "0.25"}) entry.elements.emplace_back().text = text;
    CHECK(redis::read_acl_log(log).at(0).age_seconds == doctest::Approx(0.25));
}

TEST_CASE("An ACL user's rules are kept without its passwords") {
    CHECK(acl_user("on " + hash_of_abc + " ~a -@all (~b +set)").rules == "on ~a -@all (~b +set)");
}

TEST_CASE("The order of an ACL user's passwords and patterns does not matter") {
    std::vector<std::string> rules{"on", hash_of_abc, "#00", "~a", "%R~b", "&c", "&d", "sanitize-payload"};
    const auto parsed = [&] {
        std::string text;
        for (const std::string& rule : rules) text += rule + " ";
        return acl_user(text + "-@all +get");
    };
    const redis::AclUser first = parsed();
    std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp,bugprone-random-generator-seed): repeatable
    for (int i = 0; i < 100; i++) {
        std::ranges::shuffle(rules, random);
        CHECK(parsed() == first);
    }
}

TEST_CASE("A role is no user, and its users have its permissions") {
    Value list{Value::Type::array, {}, 0, {}};
    for (const char* line : {"role shop resetchannels -@all +set", "role reader ~* resetchannels -@all +get",
                             "user shop on nopass resetchannels -@all role=reader"})
        list.elements.push_back({Value::Type::string, line, 0, {}});
    const redis::AclUsers users = *redis::read_acl_users(list);
    REQUIRE(users.size() == 1);
    CHECK(users.at("shop").enabled);
    CHECK(users.at("shop").lacks("get", {"@read"}, {.keys = {"~a"}}).empty());
    CHECK(users.at("shop").lacks("set", {"@write"}) == Rules{"+set"});
}
