#include "redis/fatal_log.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;

TEST_CASE("A file that is too new is not damaged") {
    const std::vector<std::string> log{"1:M 01 Jan 2026 00:00:00.000 # Can't handle RDB format version 12",
                                       "1:M 01 Jan 2026 00:00:00.000 # Error reading the RDB base file a.rdb"};
    const redis::FatalLine fatal = redis::find_fatal_line(log);
    CHECK(fatal.text == "Can't handle RDB format version 12");
    CHECK(fatal.damage == redis::DamagedFile::none);
}

TEST_CASE("A quoted line of the configuration is never the fatal line") {
    const std::vector<std::string> log{"*** FATAL CONFIG FILE ERROR ***", ">>> 'requirepass a b'", ""};
    CHECK(redis::find_fatal_line(log).text == "*** FATAL CONFIG FILE ERROR ***");
}
