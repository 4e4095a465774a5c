#include "attachment/own_writes.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::guard;

namespace {

redis::Value text(const std::string& value) {
    redis::Value reply;
    reply.type = redis::Value::Type::string;
    reply.text = value;
    return reply;
}

redis::Value list(std::vector<redis::Value> elements) {
    redis::Value reply;
    reply.type = redis::Value::Type::array;
    reply.elements = std::move(elements);
    return reply;
}

// COMMAND INFO knows only GET, INFO and SET, which writes.
std::vector<redis::Value> replies(const std::string& info, const std::string& now,
                                  const std::string& calls = "cmdstat_set:calls=1\r\n", int64_t client = 7) {
    redis::Value id;
    id.type = redis::Value::Type::integer;
    id.integer = client;
    std::vector<redis::Value> answers{text(info), list({text(now), text("0")}), text(calls), id};
    const redis::Request names = called_commands_request(answers);
    std::vector<redis::Value> described;
    for (size_t i = 2; i < names.size(); i++) {
        const bool known = names[i] == "get" || names[i] == "set" || names[i] == "info";
        described.push_back(
            known ? list({text(names[i]), text("-1"), list({text(names[i] == "set" ? "write" : "readonly")})})
                  : list({}));
    }
    answers.push_back(list(described));
    return answers;
}

}  // namespace

TEST_CASE("Whether a node has taken writes since its start is read from its INFO") {
    const auto wrote = [](const std::string& changes, const std::string& saved, const std::string& keyspace = "") {
        const std::string info =
            "# Server\r\nuptime_in_seconds:100\r\n# Persistence\r\nrdb_changes_since_last_save:" + changes +
            "\r\nrdb_last_save_time:" + saved + "\r\n# Keyspace\r\n" + keyspace;
        return read_own_writes(replies(info, "1000"));
    };
    CHECK_FALSE(wrote("0", "900")->wrote);  // startup counts as a save
    CHECK_FALSE(wrote("0", "901")->wrote);  // times are whole seconds
    CHECK(wrote("1", "900")->wrote);
    CHECK(wrote("0", "950")->wrote);  // a later save has reset the change counter
    CHECK(wrote("0", "900")->keys == 0);
    CHECK(wrote("0", "900", "db0:keys=7,expires=1,avg_ttl=0\r\ndb3:keys=5,expires=0,avg_ttl=0\r\n")->keys == 12);
    CHECK(wrote("", "900").error().message == "the node does not report how many changes it has made since it started");
    CHECK(read_own_writes({text("")}).error().message ==
          "the node did not reply to one or more of INFO, TIME and COMMAND");
}

TEST_CASE("Data loaded from an AOF does not count as accepted writes") {
    const auto wrote = [](const char* version, const std::string& calls, int64_t client = 7) {
        const std::string info = std::string("# Server\r\nredis_version:") + version +
                                 "\r\nuptime_in_seconds:100\r\n# Persistence\r\nrdb_changes_since_last_save:50\r\n"
                                 "rdb_last_save_time:900\r\n# Stats\r\ntotal_connections_received:5\r\n";
        return read_own_writes(replies(info, "1000", calls, client))->wrote;
    };
    for (const char* version : {"6.2.7", "7.0.15"}) {
        CAPTURE(version);
        CHECK_FALSE(wrote(version, "cmdstat_get:calls=3\r\n"));
        CHECK(wrote(version, "cmdstat_get:calls=3\r\ncmdstat_set:calls=1\r\n"));
        CHECK(wrote(version, "cmdstat_search.add:calls=1\r\n"));  // its flags are unknown
    }
    // The statistics were reset.
    CHECK(wrote("7.0.15", "cmdstat_config|resetstat:calls=1\r\n"));
    CHECK(wrote("6.2.7", "", 30));
}
