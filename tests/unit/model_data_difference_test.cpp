#include "model/data_difference.h"

#include <doctest/doctest.h>

using namespace redisctl;
using model::compare_keys;

namespace {

redis::DataSummary summary_at(int64_t offset, int64_t keys, int64_t with_expiry = 0) {
    redis::DataSummary data;
    data.history = "a";
    data.offset = offset;
    if (keys > 0) data.databases["db0"] = {keys, with_expiry};
    return data;
}

}  // namespace

TEST_CASE("At the same offset one missing key is a certain difference") {
    CHECK(!compare_keys(summary_at(500, 100), summary_at(500, 100)));
    const auto missing = compare_keys(summary_at(500, 100), summary_at(500, 99));
    REQUIRE(missing);
    CHECK(missing->text == "db0 has 99 keys, but the master has 100");
    CHECK((missing->is_certain && missing->lacks_keys));
    CHECK(!compare_keys(summary_at(500, 0), summary_at(500, 1))->lacks_keys);
}

TEST_CASE("Writes between two offsets explain as many keys as they have room for") {
    CHECK(!compare_keys(summary_at(570, 110), summary_at(500, 100)));
    CHECK(!compare_keys(summary_at(500, 100), summary_at(570, 90)));
    CHECK(!compare_keys(summary_at(570, 111), summary_at(500, 100))->is_certain);
}

TEST_CASE("Expiry explains one in a hundred keys with an expiry, and no other key") {
    CHECK(!compare_keys(summary_at(500, 1000, 1000), summary_at(500, 990, 990)));
    CHECK(compare_keys(summary_at(500, 1000, 1000), summary_at(500, 989, 989)));
    CHECK(compare_keys(summary_at(500, 1001, 1000), summary_at(500, 1000, 1000)));
}

TEST_CASE("Key counts of different histories are not compared") {
    redis::DataSummary other = summary_at(500, 0);
    other.history = "b";
    CHECK(!compare_keys(summary_at(500, 100), other));
}
