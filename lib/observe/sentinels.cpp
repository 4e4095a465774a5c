#include "observe/sentinels.h"

#include "redis/reply_error.h"

#include <fmt/core.h>

namespace redisctl::observe {

namespace {

using failover::Facts;
using failover::SentinelFacts;
using failover::SentinelWord;

Result<SentinelWord> read(const std::vector<redis::Value>& replies) {
    if (replies.size() != 6) return fail(ErrorCode::protocol, "the Sentinel did not reply to every request");
    SentinelWord word;
    TRY_ASSIGN(word.master, redis::parse_sentinel_master(replies[0]));
    TRY_ASSIGN(word.replicas, redis::parse_sentinel_replicas(replies[1]));
    if (replies[2].is_error()) word.quorum = fail(redis::reply_error(replies[2], "SENTINEL CKQUORUM"));
    TRY_ASSIGN(const redis::InfoFields info, redis::read_info(replies[3], "sentinel"));
    word.tilt = redis::flag_of(info, "sentinel_tilt");
    redis::ServerFacts server = redis::server_facts(info);
    word.server = std::move(server.server);
    word.version = std::move(server.version);
    word.memory = redis::parse_sentinel_memory({replies[4], replies[1], replies[5], replies[2]});
    return word;
}

}  // namespace

void probe_hellos(fleet::Fleet& fleet, Facts& facts, Deadline deadline) {
    std::vector<fleet::Call> calls;
    std::vector<SentinelFacts*> asked;
    for (size_t i = 0; i < facts.sentinels.size(); i++) {
        if (!facts.sentinels[i].word) continue;
        calls.push_back({&facts.instance.sentinels[i], {{"PUBLISH", "__sentinel__:hello", "redisctl"}}});
        asked.push_back(&facts.sentinels[i]);
    }
    const std::vector<fleet::Outcome> outcomes = fleet.exec(calls, deadline);
    for (size_t i = 0; i < outcomes.size(); i++)
        if (const auto& replies = outcomes[i].replies; replies && replies->front().is_error())
            asked[i]->hello_refusal = failover::shown(redis::reply_error(replies->front(), "PUBLISH"));
}

Result<void> read_sentinels(fleet::Fleet& fleet, Facts& facts, Deadline deadline) {
    facts.sentinels.clear();
    std::vector<fleet::Call> calls;
    for (size_t i = 0; i < facts.picture.sentinels.size(); i++) {
        const topology::SentinelPicture& picture = facts.picture.sentinels[i];
        SentinelFacts& one = facts.sentinels.emplace_back();
        one.name = picture.name;
        if (!picture.master) {
            one.word = picture.error
                           ? fail(*picture.error)
                           : fail(ErrorCode::not_found,
                                  fmt::format("{} is not monitoring any node of this instance", picture.name));
            continue;
        }
        const std::string& name = picture.master->name;
        calls.push_back({&facts.instance.sentinels[i],
                         {{"SENTINEL", "MASTER", name},
                          {"SENTINEL", "SLAVES", name},
                          {"SENTINEL", "CKQUORUM", name},
                          {"INFO"},
                          {"SENTINEL", "MYID"},
                          {"SENTINEL", "SENTINELS", name}}});
    }
    TRY_ASSIGN(const auto outcomes, fleet.exec_unless_interrupted(calls, deadline));
    for (size_t i = 0, asked = 0; i < facts.sentinels.size(); i++) {
        if (!facts.picture.sentinels[i].master) continue;
        const auto& replies = outcomes[asked++].replies;
        facts.sentinels[i].word = replies ? read(*replies) : fail(replies.error());
    }
    return {};
}

}  // namespace redisctl::observe
