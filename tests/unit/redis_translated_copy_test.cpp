#include "redis/translated_copy.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

#include <string>
#include <string_view>

using namespace redisctl;
using namespace redisctl::redis;
using namespace std::string_literals;

namespace {

std::string text(std::string_view bytes) {
    return static_cast<char>(bytes.size()) + std::string(bytes);
}

const std::string key = "\0"s + text("key") + text("value"), checksum = "CHECKSUM", commands = "*1\r\n$4\r\nPING\r\n";
const std::string mark(40, 'a');

struct Passed {
    std::string bytes, reason;
    bool operator==(const Passed&) const = default;
};

Passed pass(const std::string& stream, size_t piece) {
    TranslatedCopy copy;
    Passed passed;
    for (size_t at = 0; at < stream.size(); at += piece)
        if (const auto fed = copy.feed(std::string_view(stream).substr(at, piece), passed.bytes); !fed) {
            passed.reason = fed.error().reason;
            break;
        }
    return passed;
}

}  // namespace

TEST_CASE("Only the number and the checksum of a copy are written anew") {
    const std::string body = "\xfe\0"s + key + "\xff";
    for (const std::string& announced : {"$EOF:" + mark + "\r\n", "$" + std::to_string(9 + body.size() + 8) + "\r\n"}) {
        const std::string head = "+PONG\r\n+FULLRESYNC abc 12\r\n\n\n" + announced;
        const std::string behind = (announced.starts_with("$EOF") ? mark : "") + commands;
        const std::string stream = fmt::format("{}REDIS0012{}{}{}", head, body, checksum, behind);
        const std::string wanted = fmt::format("{}REDIS0011{}{}{}", head, body, std::string(8, '\0'), behind);
        for (const size_t piece : {size_t{1}, size_t{2}, size_t{7}, stream.size()}) {
            CAPTURE(piece);
            CHECK(pass(stream, piece) == Passed{wanted, ""});
        }
    }
}

TEST_CASE("What goes on from where it was stays as it is") {
    const std::string stream = "+CONTINUE abc\r\n" + commands + "REDIS0012";
    CHECK(pass(stream, 3) == Passed{stream, ""});
}

TEST_CASE("Nothing of a value that Valkey does not know is passed on") {
    for (const char type : {'\x18', '\x19', '\x07', '\x40'})
        for (const size_t piece : {size_t{5}, size_t{1000}}) {
            const std::string stream =
                "+FULLRESYNC abc 12\r\n$999\r\nREDIS0012\xfe\0"s + key + type + text("secret") + text("x");
            const Passed passed = pass(stream, piece);
            CHECK(passed.reason == "UNKNOWN_VALUE");
            CHECK(passed.bytes.find("secret") == std::string::npos);
        }
}

TEST_CASE("A stream is re-encoded without changing the size of the copy") {
    const std::string head = "+FULLRESYNC abc 12\r\n$999\r\n", zeros(8, '\0');
    const std::string up_to_consumers =
        text("jobs") + "\1" + text("id") + text("entries") + zeros + "\1" + text("group") + "\0\0\0\0\0"s;
    const std::string no_released = "\0"s, no_producers = "\1\1\0\0\0"s;
    const std::string stream =
        head + "REDIS0014\x1b" + up_to_consumers + no_released + no_producers + key + "\xff" + checksum;
    const std::string wanted = head + "REDIS0011\x15" + up_to_consumers + "\xfa\1-\2--" + key + "\xff" + zeros;
    for (size_t piece = 1; piece <= stream.size(); piece++) CHECK(pass(stream, piece) == Passed{wanted, ""});

    const std::string one_producer = "\1\1\1" + text("producer") + "\1" + text("id") + "\1\1\1\1";
    const Passed refused = pass(head + "REDIS0014\x1b" + up_to_consumers + no_released + one_producer + "\xff", 1);
    CHECK(refused.reason == "UNKNOWN_VALUE");
    CHECK(refused.bytes.find("group") == std::string::npos);
}

TEST_CASE("Whatever a server says instead of a reply is an error") {
    CHECK(pass(std::string(70'000, 'x'), 1000).bytes.empty());
    TranslatedCopy copy;
    std::string out;
    CHECK(!copy.feed(std::string(70'000, 'x'), out));
}

TEST_CASE("A replica's port is kept from its master") {
    const auto asking_from = [](const char* port) {
        return encode({"AUTH", "pa55"}) + encode({"REPLCONF", "listening-port", port}) + encode({"PSYNC", "?", "-1"});
    };
    // Newlines come while it loads what it got.
    const std::string asked = asking_from("6379"), behind = "\n\n" + encode({"REPLCONF", "ACK", "6379"});
    for (const size_t piece : {size_t{1}, size_t{9}, asked.size()}) {
        NamelessReplica replica;
        std::string out;
        for (size_t at = 0; at < asked.size(); at += piece)
            REQUIRE(replica.feed(std::string_view(asked).substr(at, piece), out));
        REQUIRE(replica.feed(behind, out));
        CHECK(out == asking_from("65536") + behind);
    }
    NamelessReplica replica;
    std::string out;
    CHECK(!replica.feed("GET / HTTP/1.1\r\n\r\n", out));
}
