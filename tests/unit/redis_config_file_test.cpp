#include "redis/config_file.h"
#include "redis/directives.h"

#include <doctest/doctest.h>

#include <random>
#include <string>

using namespace redisctl::redis;

TEST_CASE("a word is bare, or quoted as sdssplitargs reads it") {
    CHECK(config_word("10mb") == "10mb");
    CHECK(config_word("") == "\"\"");
    CHECK(config_word("{title} {listen-addr}") == "\"{title} {listen-addr}\"");
    CHECK(config_word("a\"b\\c") == "\"a\\\"b\\\\c\"");
    CHECK(config_word("it's") == "\"it's\"");
    CHECK(config_word("#0123") == "#0123");
    CHECK(config_word("a\nb\xc3\xa4") == "\"a\\x0ab\\xc3\\xa4\"");
}

TEST_CASE("lists are several words, and those of groups several lines") {
    CHECK(config_file({{"save", "3600 1 300 100"}, {"bind", "127.0.0.1 -::1"}}, {}, Passwords::kept) ==
          "bind 127.0.0.1 -::1\nsave 3600 1\nsave 300 100\n");
    CHECK(config_file({{"save", ""}, {"replicaof", ""}, {"bind", ""}}, {}, Passwords::kept) == "save \"\"\n");
    CHECK(config_file({{"client-output-buffer-limit", "normal 0 0 0 replica 1 2 3"}}, {}, Passwords::kept) ==
          "client-output-buffer-limit normal 0 0 0\nclient-output-buffer-limit replica 1 2 3\n");
    CHECK(config_file({{"tls-protocols", "TLSv1.2 TLSv1.3"}}, {}, Passwords::kept) ==
          "tls-protocols \"TLSv1.2 TLSv1.3\"\n");
}

TEST_CASE("an older name is left out where the newer one is there") {
    CHECK(config_file({{"slave-priority", "7"}, {"replica-priority", "7"}}, {}, Passwords::kept) ==
          "replica-priority 7\n");
    CHECK(config_file({{"slaveof", "db1 6379"}}, {}, Passwords::kept) == "slaveof db1 6379\n");
}

TEST_CASE("passwords become comments, and what has none stays") {
    const InfoFields parameters{{"requirepass", "pa55"}, {"masterauth", ""}, {"tls-key-file-pass", "pa55"}};
    const std::vector<std::string> users{"user default on nopass ~* +@all", "user ann on #0123 >pa55 ~a:* +get"};
    CHECK(config_file(parameters, users, Passwords::left_out) ==
          "masterauth \"\"\n# requirepass (hidden)\n# tls-key-file-pass (hidden)\n"
          "user default on nopass ~* +@all\n# user ann on #(hidden) >(hidden) ~a:* +get\n");
    CHECK(config_file(parameters, users, Passwords::kept) ==
          "masterauth \"\"\nrequirepass pa55\ntls-key-file-pass pa55\n"
          "user default on nopass ~* +@all\nuser ann on #0123 >pa55 ~a:* +get\n");
}

TEST_CASE("an empty value with which a server would not start is left out") {
    CHECK(config_file({{"preload-file", ""}, {"logfile", ""}}, {}, Passwords::kept) == "logfile \"\"\n");
}

TEST_CASE("roles are kept with their users") {
    CHECK(config_file({}, {"role reader ~* +get", "user ann on nopass role=reader"}, Passwords::left_out) ==
          "role reader ~* +get\nuser ann on nopass role=reader\n");
}

TEST_CASE("users of an ACL file are comments") {
    CHECK(config_file({{"aclfile", "/etc/users.acl"}}, {"user ann on nopass"}, Passwords::kept) ==
          "aclfile /etc/users.acl\n# user ann on nopass\n");
}

TEST_CASE("what a server says cannot become a directive of its own") {
    CHECK(config_file({{"a\nloadmodule", "/evil.so"}, {"dir", "/x\nloadmodule /evil.so"}},
                      {"loadmodule /evil.so", "user a on\nloadmodule /evil.so"}, Passwords::kept) ==
          "dir \"/x\\x0aloadmodule /evil.so\"\n# loadmodule /evil.so\nuser a \"on\\x0aloadmodule\" /evil.so\n");
}

TEST_CASE("Any bytes in a value survive a redis.conf, and add no directive") {
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    for (int round = 0; round < 500; round++) {
        constexpr std::string_view special = "\"'\\ \n\r\t#x4";
        std::string value(random() % 12, ' ');
        for (char& letter : value)
            letter = random() % 2 == 0 ? special[random() % special.size()] : static_cast<char>(random());
        const std::string file = config_file({{"masterauth", value}, {"port", "6379"}}, {}, Passwords::kept);
        CAPTURE(file);
        CHECK(directives_of_file(file) == Directives{{"masterauth", value}, {"port", "6379"}});
    }
}

TEST_CASE("Only double quotes have escapes for control characters and bytes") {
    CHECK(unquoted_words(R"("a\n\x41\xZ" '\x41\'' \x41)") == std::vector<std::string>{"a\nAxZ", R"(\x41')", R"(\x41)"});
}
