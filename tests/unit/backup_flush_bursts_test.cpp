#include "backup/recording/flush_bursts.h"
#include "base/text.h"

#include <doctest/doctest.h>

#include <vector>

using namespace redisctl;

TEST_CASE("Thinning out flushes keeps each burst and its first flush") {
    std::vector<backup::Flush> flushes;
    for (int64_t number = 1; number <= 3'000; number++) {
        const int64_t pause = number > 2'000 ? 600 : 0;
        flushes.push_back({number, "FLUSHDB", rfc3339(number + pause), number == 700 ? 1 : 0});
    }
    backup::thin_out_flushes(flushes, 50);
    std::vector<int64_t> first;
    for (const auto& burst : backup::flush_bursts(flushes)) first.push_back(burst.front().number);
    CHECK(first == std::vector<int64_t>{1, 700, 2'001});
    CHECK(flushes.size() == 50);

    backup::thin_out_flushes(flushes, 4);
    CHECK(flushes.size() == 4);
    CHECK(flushes.front().number == 1);
    CHECK(flushes.back().number == 3'000);
}
