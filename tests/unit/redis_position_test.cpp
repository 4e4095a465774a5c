#include "base/text.h"
#include "redis/history.h"

#include <doctest/doctest.h>

#include <array>
#include <fstream>
#include <random>
#include <sstream>
#include <string>

using namespace redisctl;

namespace {

redis::Position position_in_table(std::string_view text) {
    using Source = redis::Position::Source;
    std::istringstream words{std::string(text)};
    redis::Position position;
    std::string source;
    words >> position.replid >> position.at_least >> position.at_most.emplace() >> position.previous_replid >>
        position.branch_offset >> source >> position.keys.emplace();
    REQUIRE(words);
    if (position.previous_replid == "-") position.previous_replid.clear();
    position.source = Source::replica;
    if (source != "replica") position.source = source == "files" ? Source::files : Source::complete_files;
    return position;
}

}  // namespace

TEST_CASE("Two positions are compared as the table says, like in the start hook") {
    constexpr std::array<std::string_view, 4> relations{"contains", "is-contained", "diverged", "unknown"};
    std::ifstream table(REDISCTL_SOURCES "/tests/unit/data_positions.txt");
    int cases = 0;
    for (std::string line; std::getline(table, line);) {
        if (line.empty() || line.starts_with('#')) continue;
        CAPTURE(line);
        const auto cells = split(line, '|');
        REQUIRE(cells.size() == 4);
        const redis::Position first = position_in_table(cells[0]), second = position_in_table(cells[1]);
        CHECK(relations.at(static_cast<size_t>(redis::compare(first, second).relation)) == trim(cells[2]));
        CHECK(redis::is_further(first, second) == (trim(cells[3]) == "first"));
        CHECK(redis::is_further(second, first) == (trim(cells[3]) == "second"));
        cases++;
    }
    CHECK(cases > 0);
}

TEST_CASE("Only a difference that pings cannot explain is certain to have writes") {
    CHECK(redis::writes_in(14) == redis::Writes::none);
    for (const int64_t bytes : {28, 37, 51, 14'000}) CHECK(redis::writes_in(bytes) == redis::Writes::possible);
    for (const int64_t bytes : {23, 39, 74}) CHECK(redis::writes_in(bytes) == redis::Writes::certain);
}

TEST_CASE("A damaged announcement of a position has no source, or valid bounds") {
    const std::string original = "b,1500,1677,a,1000,complete-files,b+a";
    const redis::Position whole = redis::parse_position(original);
    REQUIRE(whole.source == redis::Position::Source::complete_files);
    CHECK(whole.at_most == 1677);
    CHECK(whole.previous_replid == "a");
    CHECK(whole.known_replids.size() == 2);
    CHECK_FALSE(redis::parse_position("none").is_of_files());
    CHECK_FALSE(redis::parse_position("b,0,9223372036854775807,-,0,files,b").is_of_files());

    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    for (int i = 0; i < 500; i++) {
        std::string text = original;
        const size_t at = random() % text.size();
        const size_t length = random() % 4;
        text.replace(at, length, original.substr(random() % original.size(), 3));
        const redis::Position position = redis::parse_position(text);
        if (position.is_of_files()) CHECK(position.at_most >= position.at_least);
    }
}
