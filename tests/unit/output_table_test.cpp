#include "base/text.h"
#include "output/table.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

using namespace redisctl;
using namespace redisctl::output;

namespace {

const Table kTable{
    "default/redis",
    {{"NODE"}, {"ROLE"}, {"OFFSET", Show::always, Align::right}, {"K8S-NODE", Show::wide_only}},
    {{"redis-0", "master", 1234, "n1"}, {"redis-10", {"replica", Tone::good}, std::optional<int64_t>(), ""}}};
const Terminal kPipe{};

}  // namespace

TEST_CASE("columns are aligned, no line ends with blanks, and what is empty is a dash") {
    CHECK(render_table(kTable, Detail::normal, Headers::shown, kPipe) ==
          "default/redis\n"
          "NODE       ROLE      OFFSET\n"
          "redis-0    master      1234\n"
          "redis-10   replica        -\n");
}

TEST_CASE("wide shows the columns that are only for it") {
    CHECK(render_table(kTable, Detail::wide, Headers::shown, kPipe) ==
          "default/redis\n"
          "NODE       ROLE      OFFSET   K8S-NODE\n"
          "redis-0    master      1234   n1\n"
          "redis-10   replica        -   -\n");
}

TEST_CASE("without headers there are only rows, as narrow as they can be") {
    CHECK(render_table(kTable, Detail::normal, Headers::hidden, kPipe) ==
          "redis-0    master    1234\n"
          "redis-10   replica      -\n");
}

TEST_CASE("a table without columns to show is nothing, one without rows its titles, and a heading may have two lines") {
    CHECK(render_table({"heading", {{"A", Show::wide_only}}, {{"x"}}}, Detail::normal, Headers::shown, kPipe) == "");
    CHECK(render_table({"one\ntwo", {{"A"}, {"B"}}, {}}, Detail::normal, Headers::shown, kPipe) == "one\ntwo\nA   B\n");
}

TEST_CASE("text from a server cannot move the cursor nor break the alignment") {
    Table table{"", {{"NAME"}, {"X"}}, {{"\x1b[2J", "1"}, {"\xe4\xb8\xad\xe6\x96\x87", "2"}, {"a\nb", "3"}}};
    CHECK(render_table(table, Detail::normal, Headers::shown, kPipe) ==
          "NAME      X\n"
          "\\x1b[2J   1\n"
          "\xe4\xb8\xad\xe6\x96\x87      2\n"
          "a\\nb      3\n");
}

TEST_CASE("colours are around the text, not around the blanks") {
    Terminal color{true, true, 80};
    CHECK(render_table({"", {{"ROLE"}, {"X"}}, {{{"up", Tone::good}, {"no", Tone::bad}}}}, Detail::normal,
                       Headers::shown, color) ==
          "\x1b[1mROLE\x1b[0m   \x1b[1mX\x1b[0m\n"
          "\x1b[32mup\x1b[0m     \x1b[31mno\x1b[0m\n");
}

TEST_CASE("on a narrow terminal sentences wrap, but not in a pipe or with wide") {
    const Table table{"", {{"NODE"}, {"MESSAGE"}, numbers("N")}, {{"redis-0", "the link to the master is down", 12}}};
    const std::string whole =
        "NODE      MESSAGE                           N\n"
        "redis-0   the link to the master is down   12\n";
    CHECK(render_table(table, Detail::normal, Headers::shown, {true, false, 40}) ==
          "NODE      MESSAGE                      N\n"
          "redis-0   the link to the master is   12\n"
          "          down\n");
    CHECK(render_table(table, Detail::normal, Headers::shown, {true, false, 45}) == whole);
    CHECK(render_table(table, Detail::wide, Headers::shown, {true, false, 40}) == whole);
    CHECK(render_table(table, Detail::normal, Headers::shown, {false, false, 40}) == whole);
}

TEST_CASE("only unimportant columns are hidden, and they are named, and others continue below or as a list") {
    Table table{"",
                {{"POD"}, {"VOLUME", Show::if_room}, {"STATE"}},
                {{"redis-0", "data-shop-redis-node-0", "unfinished"}, {"redis-1", "data-shop-redis-node-1", "ok"}}};
    const auto narrow = [&] { return render_table(table, Detail::normal, Headers::shown, {true, false, 36}); };
    CHECK(narrow() == "POD       STATE\nredis-0   unfinished\nredis-1   ok\nhidden: VOLUME (use -o wide)\n");
    table.columns[1].show = Show::always;
    CHECK(narrow() ==
          "POD       VOLUME\nredis-0   data-shop-redis-node-0\nredis-1   data-shop-redis-node-1\n\n"
          "POD       STATE\nredis-0   unfinished\nredis-1   ok\n");
    table.rows.pop_back();
    CHECK(narrow() == "POD     redis-0\nVOLUME  data-shop-redis-node-0\nSTATE   unfinished\n");
}

TEST_CASE("a command is never wrapped") {
    const std::string command = "redisctl migrate switch --host old:6379 --to-host new:6379";
    const Table table{"", {{"WHY"}, {"NEXT"}}, {{"a", command}, {"b", command}}};
    CHECK(render_table(table, Detail::normal, Headers::shown, {true, false, 40}).find(command) != std::string::npos);
}

TEST_CASE("any table fits 80 columns, and loses no character") {
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed)
    const auto upto = [&](size_t most) { return 1 + random() % most; };
    for (int round = 0; round < 300; round++) {
        Table table;
        size_t characters = 0;
        table.rows.resize(upto(4));
        for (size_t column = upto(12); column > 0; column--) {
            table.columns.push_back({"TITLE", Show::always, upto(3) == 1 ? Align::right : Align::left});
            const size_t longest = upto(4) == 1 ? 70 : 10, words = upto(3) == 1 ? 20 : 1;
            for (std::vector<Cell>& row : table.rows) {
                // The first column may be repeated, so its characters are not counted.
                std::string text(upto(longest), row.empty() ? 'k' : 'x');
                for (size_t more = upto(words); more > 1; more--) text += ' ' + text.substr(0, text.find(' '));
                characters += static_cast<size_t>(std::ranges::count(text, 'x'));
                row.emplace_back(text);
            }
        }
        const std::string text = render_table(table, Detail::normal, Headers::shown, {true, false, 80});
        CAPTURE(text);
        CHECK(static_cast<size_t>(std::ranges::count(text, 'x')) == characters);
        for (const std::string_view line : split(text, '\n')) CHECK(line.size() <= 80);
    }
}

TEST_CASE("only a hint keeps its line breaks, and its other control characters are escaped") {
    const Table table{"", {{"VALUE"}, {"HINT"}}, {{"a\nb", "first\nsecond\x1b"}}};
    CHECK(render_table(table, Detail::normal, Headers::shown, kPipe) ==
          "VALUE   HINT\n"
          "a\\nb    first\n"
          "        second\\x1b\n");
}
