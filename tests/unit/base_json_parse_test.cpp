#include "base/json_parse.h"
#include "base/json_values.h"

#include <doctest/doctest.h>

#include <random>
#include <string>

using namespace redisctl;

TEST_CASE("JSON is accepted up to the depth limit, whatever its strings contain") {
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    const auto confusing_text = [&] {
        constexpr std::string_view letters = "[]{}\"\\";
        std::string text(random() % 6, ' ');
        for (char& letter : text) letter = letters[random() % letters.size()];
        return text;
    };
    for (int round = 0; round < 20; round++) {
        Json value = confusing_text();
        for (size_t depth = 1; depth <= max_json_depth + 2; depth++) {
            value = random() % 2 == 0 ? Json::array({1, confusing_text(), value})
                                      : Json::object({{confusing_text(), value}});
            const Json parsed = parse_json(value.dump());
            CHECK(parsed.is_discarded() == (depth > max_json_depth));
            if (!parsed.is_discarded()) CHECK(parsed == value);
        }
    }
}

TEST_CASE("Invalid JSON is discarded") {
    for (const char* text : {"", "]]", "{", R"("\)", "1 2"}) CHECK(parse_json<nlohmann::json>(text).is_discarded());
    CHECK(parse_json(std::string(200'000, '[') + std::string(200'000, ']')).is_discarded());
}
