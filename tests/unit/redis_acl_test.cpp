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
    CHECK(user.may_run("get", {"@read"}));
    CHECK(!user.may_run("hget", {"@read"}));
    CHECK(user.may_run("config|get", {"@admin"}));
    CHECK(!user.may_run("config|set", {"@admin"}));
    CHECK(user.may_run("set", {"@write"}));
    CHECK(user.keys == std::set<std::string>{"~a:*", "~b:*"});
}

TEST_CASE("A user without channel rules is one of Redis 6.0, and may use all channels") {
    CHECK(acl_user("on ~* +@all").may_use_channel("__sentinel__:hello"));
    CHECK(!acl_user("on resetchannels +@all").may_use_channel("__sentinel__:hello"));
    CHECK(acl_user("on resetchannels &__sentinel__:* +@all").may_use_channel("__sentinel__:hello"));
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
