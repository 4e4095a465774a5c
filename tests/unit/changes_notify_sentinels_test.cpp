#include "changes/executor/actions.h"
#include "stub_instance_client.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <map>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::changes;
using redis::Value;

namespace {

Value text(std::string content) {
    return {Value::Type::string, std::move(content), 0, {}};
}

// Sentinels that accept a hello with a higher epoch than their own, as real ones do.
class FakeSentinels final : public StubInstanceClient {
  public:
    struct Member {
        std::string port = "6379";
        int64_t epoch = 7;
        std::string answer;  // an error of PUBLISH
        bool unreachable = false;
    };
    std::map<std::string, Member> members{{"s1", {}}, {"s2", {}}, {"s3", {}}};
    std::vector<std::string> hellos;
    int pauses = 0;

    std::vector<Answer> ask(std::span<const Ask> asks, Deadline) override {
        std::vector<Answer> answers;
        for (const Ask& ask : asks) answers.push_back(respond(members.at(ask.node), ask));
        return answers;
    }
    Result<void> pause(Millis) override {
        if (++pauses > 3) return fail(ErrorCode::interrupted, "interrupted");
        return {};
    }

  private:
    Answer respond(Member& member, const Ask& ask) {
        if (member.unreachable) return down();
        const bool hello = ask.requests[0][0] == "PUBLISH";
        if (hello) hellos.push_back(ask.requests[0][2]);
        Value published{Value::Type::integer, {}, 1, {}};
        if (!member.answer.empty()) {
            published = {Value::Type::error, member.answer, 0, {}};
        } else if (hello) {
            std::vector<std::string> words;
            std::string rest = hellos.back() + ",";
            for (size_t comma; (comma = rest.find(',')) != std::string::npos; rest = rest.substr(comma + 1))
                words.push_back(rest.substr(0, comma));
            if (std::stoll(words[7]) > member.epoch) member.epoch = std::stoll(words[7]), member.port = words[6];
        }
        Value master{Value::Type::array, {}, 0, {}};
        for (const std::string& word :
             {std::string("name"), std::string("mymaster"), std::string("ip"), std::string("10.0.0.1"),
              std::string("port"), member.port, std::string("config-epoch"), std::to_string(member.epoch)})
            master.elements.push_back(text(word));
        return hello ? std::vector<Value>{published, master} : std::vector<Value>{master};
    }
};

NotifySentinels to_port(int64_t port, int64_t epoch, bool all = false) {
    NotifySentinels notification{{}, "mymaster", "new", epoch, all, 1'000};
    for (const char* sentinel : {"s1", "s2", "s3"})
        notification.words.push_back({sentinel, "10.0.1.9", 26379, "id", "10.0.0.1", 6379, "10.0.0.1", port});
    return notification;
}

}  // namespace

TEST_CASE("All Sentinels are notified in one round trip") {
    FakeSentinels group;
    CHECK(notify_sentinels(group, to_port(6380, 8)));
    CHECK(group.hellos == std::vector<std::string>(3, "10.0.1.9,26379,id,8,mymaster,10.0.0.1,6380,8"));
    CHECK(group.pauses == 0);
    CHECK(group.members["s3"].port == "6380");
}

TEST_CASE("A hello in the current epoch changes nothing") {
    FakeSentinels group;
    CHECK(notify_sentinels(group, to_port(6379, 7, true)));
    CHECK(group.members["s1"].port == "6379");
    CHECK(group.members["s1"].epoch == 7);
}

TEST_CASE("The epoch is raised if the Sentinels' has grown since planning") {
    FakeSentinels group;
    for (auto& [name, member] : group.members) member.epoch = 9;
    CHECK(notify_sentinels(group, to_port(6380, 8)));
    CHECK(group.members["s2"].epoch == 10);
    CHECK(group.members["s2"].port == "6380");
}

TEST_CASE("A majority of the Sentinels is enough, and a minority is not") {
    FakeSentinels group;
    group.members["s1"].unreachable = true;
    CHECK(notify_sentinels(group, to_port(6380, 8)));
    CHECK(group.pauses == 0);
    group.members["s2"].unreachable = true;
    group.pauses = 0;
    const auto result = notify_sentinels(group, to_port(6380, 8));
    REQUIRE_FALSE(result);
    CHECK(result.error().code == ErrorCode::interrupted);
}

TEST_CASE("Before a change, every Sentinel must accept the hello") {
    FakeSentinels group;
    group.members["s2"].answer = "NOPERM this user has no permissions to run the 'publish' command";
    const auto result = notify_sentinels(group, to_port(6379, 7, true));
    REQUIRE_FALSE(result);
    CHECK(result.error().message.starts_with("s2: "));
    CHECK(result.error().code == ErrorCode::forbidden);
}

TEST_CASE("A Sentinel that names a third node is not overruled") {
    FakeSentinels group;
    group.members["s3"] = {"6381", 12, "", false};
    const auto result = notify_sentinels(group, to_port(6380, 8));
    REQUIRE_FALSE(result);
    CHECK(result.error().code == ErrorCode::conflict);
    CHECK(result.error().message == "s3 reports a different master");
    CHECK(group.members["s3"].epoch == 12);
}
