#include "config/risks.h"

#include <doctest/doctest.h>

#include <string>

using namespace redisctl;

namespace {

bool is_risky(const char* parameter, const std::string& value, const std::string& more = "",
              const char* save = "60 1") {
    const redis::InfoFields info = redis::parse_info(
        more + "role:master\r\nused_memory:1000100\r\nconnected_clients:20\r\nconnected_slaves:2\r\n");
    CHECK(may_be_risky(parameter));
    return !risk_of(parameter, value, info, save).empty();
}

}  // namespace

TEST_CASE("A memory limit below the current use is a risk, in each unit that Redis reads") {
    for (const char* value : {"512", "900kb", "1m", "1M", "1000k"}) CHECK(is_risky("maxmemory", value));
    for (const char* value : {"0", "1mb", "1MB", "1g", "1000100", "junk", "9223372036854775807gb"})
        CHECK_FALSE(is_risky("maxmemory", value));
}

TEST_CASE("An eviction policy is a risk only if the memory is full") {
    CHECK(is_risky("maxmemory-policy", "allkeys-lru", "maxmemory:1000\r\n"));
    CHECK_FALSE(is_risky("maxmemory-policy", "allkeys-lru", "maxmemory:0\r\n"));
    CHECK_FALSE(is_risky("maxmemory-policy", "noeviction", "maxmemory:1000\r\n"));
}

TEST_CASE("Turning off the last kind of persistence is a risk") {
    CHECK(is_risky("appendonly", "no", "", ""));
    CHECK_FALSE(is_risky("appendonly", "no"));
    CHECK(is_risky("save", "", "aof_enabled:0\r\n"));
    CHECK_FALSE(is_risky("save", "", "aof_enabled:1\r\n"));
}

TEST_CASE("Values that lock clients out are a risk") {
    CHECK(is_risky("requirepass", "x"));
    CHECK(is_risky("port", "6380"));
    CHECK(is_risky("maxclients", "20"));
    CHECK_FALSE(is_risky("maxclients", "21"));
    CHECK(is_risky("min-replicas-to-write", "3"));
    CHECK_FALSE(is_risky("min-replicas-to-write", "2"));
    CHECK_FALSE(may_be_risky("hz"));
}
