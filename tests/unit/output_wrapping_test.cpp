#include "output/wrapping.h"

#include <doctest/doctest.h>

using namespace redisctl::output;

TEST_CASE("Only a break inside a command gets a backslash, and quoted words stay whole") {
    const char* hint =
        "if the node doesn't save at all, run: redisctl config set save '3600 1 300 100' --yes; then wait a bit";
    CHECK(labelled_lines("hint: ", hint, Tone::plain, {true, false, 36}) ==
          "hint: if the node doesn't save at\n"
          "      all, run: redisctl config \\\n"
          "      set save '3600 1 300 100' \\\n"
          "      --yes; then wait a bit\n");
    CHECK(labelled_lines("", hint, Tone::plain, {}) == std::string(hint) + "\n");
}

TEST_CASE("A flag stays with its value") {
    CHECK(labelled_lines("", "redisctl heal --apply -n production --yes", Tone::plain, {true, false, 28}) ==
          "redisctl heal --apply \\\n-n production --yes\n");
}
