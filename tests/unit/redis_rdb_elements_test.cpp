#include "redis/key_pattern.h"
#include "redis/packed_list.h"
#include "redis/rdb_elements.h"

#include <doctest/doctest.h>

#include <optional>
#include <random>
#include <string>
#include <vector>

#include <fnmatch.h>

using namespace redisctl;
using namespace redisctl::redis;
using namespace std::string_literals;

namespace {

using ElementWords = std::vector<std::string>;

std::optional<ElementWords> read_elements(uint8_t type, std::string_view bytes, size_t piece) {
    ElementWords words;
    ElementReader reader(type, [&](const RdbElement& element) {
        words.emplace_back(element.first);
        if (element.second) words.emplace_back(*element.second);
        return Result<void>{};
    });
    for (size_t at = 0; at < bytes.size(); at += piece)
        if (!reader.feed(bytes.substr(at, piece))) return std::nullopt;
    if (!reader.finish()) return std::nullopt;
    return words;
}

std::string fourteen_bit_length(size_t length) {
    return {static_cast<char>(0x40U | length >> 8U), static_cast<char>(length)};
}

}  // namespace

TEST_CASE("A collection is decoded in pieces of any size, and only if it is whole") {
    for (unsigned seed = 0; seed < 20; seed++) {
        std::mt19937 random(seed);
        ElementWords words(2 * (1 + random() % 200));
        std::string bytes = fourteen_bit_length(words.size() / 2);
        for (std::string& word : words) {
            word.assign(random() % 2000, static_cast<char>(random()));
            bytes += fourteen_bit_length(word.size()) + word;
        }
        CHECK(read_elements(4, bytes, 1 + random() % 5000) == words);
        CHECK_FALSE(read_elements(4, bytes.substr(0, random() % bytes.size()), 999));
        CHECK_FALSE(read_elements(4, bytes + "x", 999));
    }
}

TEST_CASE("Scores of the old format and plain list nodes are decoded") {
    CHECK(read_elements(3, "\2\1a\0031.5\1b\xff", 1) == ElementWords{"1.5", "a", "-inf", "b"});
    CHECK(read_elements(18, "\1\1\3abc", 1) == ElementWords{"abc"});
}

TEST_CASE("A truncated listpack or ziplist is refused, and a damaged one yields no more than its bytes") {
    const std::string listpack = "\0\0\0\0\0\0\x05\1\x82xy\3\xdf\xff\2\xff"s;
    const std::string ziplist = "\0\0\0\0\0\0\0\0\0\0\0\xf6\2\2xy\4\xfe\xff\xff"s;
    for (const auto& [unpack, bytes] : {std::pair(&unpack_listpack, listpack), std::pair(&unpack_ziplist, ziplist)}) {
        const std::optional<ElementWords> whole = unpack(bytes);
        CHECK(whole == ElementWords{"5", "xy", "-1"});
        for (unsigned seed = 0; seed < 500; seed++) {
            std::mt19937 random(seed);
            std::string damaged = bytes;
            const bool accepts_prefix = unpack(damaged.substr(0, random() % damaged.size())).has_value();
            CHECK_FALSE(accepts_prefix);
            damaged[random() % damaged.size()] = static_cast<char>(random());
            const size_t elements = unpack(damaged).value_or(ElementWords{}).size();
            CHECK(2 * elements < damaged.size());
        }
    }
}

TEST_CASE("Key patterns agree with fnmatch on their common syntax, and work on any bytes") {
    const std::vector<std::string> tokens{"a", "b", "*", "?", "[ab]", "[^a]", "[b-c]", "\\*"};
    for (unsigned seed = 0; seed < 3000; seed++) {
        std::mt19937 random(seed);
        std::string pattern;
        std::string key;
        for (size_t left = random() % 5; left > 0; left--) pattern += tokens[random() % tokens.size()];
        for (size_t left = random() % 5; left > 0; left--) key += "abc*"[random() % 4];
        CAPTURE(seed);
        CHECK(matches_key_pattern(pattern, key) == (fnmatch(pattern.c_str(), key.c_str(), 0) == 0));
    }
    CHECK(matches_key_pattern("a?b*", "a\0b\xff"s));
    CHECK_FALSE(matches_key_pattern("a", "a\0b"s));
}
