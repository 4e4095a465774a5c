#include "model/lost_writes.h"
#include "model/promotion_record.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <random>
#include <string>

using namespace redisctl;
using namespace redisctl::model;
using namespace redisctl::testing;

namespace {

const PromotionRecord promotion_of_second_pod{"redis-1", 1'800'000'000, history_b};

World with_recorded_promotion() {
    fleet::Listed listed = sb_replica();
    listed.services[0].meta.annotations[promotion_annotation] = promotion_text(promotion_of_second_pod);
    return World(std::move(listed));
}

}  // namespace

TEST_CASE("A promotion record is read as it was written, and a damaged one as none") {
    const std::string text = promotion_text(promotion_of_second_pod);
    CHECK(parse_promotion(text) == promotion_of_second_pod);
    std::mt19937 random(11);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    for (int round = 0; round < 2'000; round++) {
        std::string damaged = text.substr(0, 1 + random() % text.size());
        damaged[random() % damaged.size()] = static_cast<char>(random());
        CAPTURE(damaged);
        if (const auto record = parse_promotion(damaged)) REQUIRE(parse_promotion(promotion_text(*record)) == record);
    }
}

TEST_CASE("A promoted pod that has copied a restarted initial master has lost its writes") {
    World world = with_recorded_promotion();
    const InstanceState state = world.look();
    const std::optional<LostWrites> loss = reverted_promotion(state);
    REQUIRE(loss);
    CHECK(loss->since == promotion_of_second_pod.at);
    CHECK(parse_lost_writes(lost_writes_text({*loss})) == std::vector{*loss});
    REQUIRE(finding(state, "WRITES_LOST"));
    CHECK(finding(state, "WRITES_LOST")->hint.contains(std::string(promotion_annotation) + "-"));
}

TEST_CASE("Nothing is lost while the promoted pod has its data, or if the master continues its history") {
    World world = with_recorded_promotion();
    SUBCASE("it is the master") {
        world.promote("redis-1");
    }
    SUBCASE("its link is down") {
        world.view("redis-1").link_up = false;
    }
    SUBCASE("it has handed over") {
        world.view("redis-0").replid2 = history_b;
    }
    CHECK_FALSE(reverted_promotion(world.look()));
}
