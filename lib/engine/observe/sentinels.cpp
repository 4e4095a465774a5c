#include "observe/sentinels.h"

#include "redis/reply_error.h"

#include <fmt/core.h>

namespace redisctl::observe {

namespace {

using model::SentinelDetails;

Result<SentinelDetails> read_sentinel_details(const std::vector<redis::Value>& replies) {
    if (replies.size() != 6) return fail(ErrorCode::protocol, "the Sentinel did not reply to every request");
    SentinelDetails details;
    TRY_ASSIGN(details.master, redis::parse_sentinel_master(replies[0]));
    TRY_ASSIGN(details.replicas, redis::parse_sentinel_replicas(replies[1]));
    if (replies[2].is_error()) details.quorum = fail(redis::reply_error(replies[2], "SENTINEL CKQUORUM"));
    TRY_ASSIGN(const redis::InfoFields info, redis::read_info(replies[3], "sentinel"));
    details.tilt = redis::flag_of(info, "sentinel_tilt");
    redis::ServerFacts server = redis::server_facts(info);
    details.server = std::move(server.server);
    details.version = std::move(server.version);
    details.memory = redis::parse_sentinel_memory({replies[4], replies[1], replies[5], replies[2]});
    return details;
}

}  // namespace

void probe_hellos(fleet::Fleet& fleet, InstanceState& state, Deadline deadline) {
    std::vector<fleet::Call> calls;
    std::vector<SentinelState*> asked;
    for (size_t i = 0; i < state.sentinels.size(); i++) {
        if (!state.sentinels[i].details) continue;
        calls.push_back({&state.sentinels[i], {{"PUBLISH", "__sentinel__:hello", "redisctl"}}});
        asked.push_back(&state.sentinels[i]);
    }
    const std::vector<fleet::Outcome> outcomes = fleet.exec(calls, deadline);
    for (size_t i = 0; i < outcomes.size(); i++)
        if (const auto& replies = outcomes[i].replies; replies && replies->front().is_error())
            asked[i]->hello_refusal = model::shown(redis::reply_error(replies->front(), "PUBLISH"));
}

Result<void> read_sentinels(fleet::Fleet& fleet, InstanceState& state, Deadline deadline) {
    std::vector<fleet::Call> calls;
    std::vector<SentinelState*> asked;
    for (SentinelState& sentinel : state.sentinels) {
        if (!sentinel.view)
            sentinel.details = fail(sentinel.view.error());
        else if (!sentinel.master)
            sentinel.details =
                fail(ErrorCode::not_found, sentinel.name + " is not monitoring any node of this instance");
        if (!sentinel.master) continue;
        const std::string& name = sentinel.master->name;
        asked.push_back(&sentinel);
        calls.push_back({&sentinel,
                         {{"SENTINEL", "MASTER", name},
                          {"SENTINEL", "SLAVES", name},
                          {"SENTINEL", "CKQUORUM", name},
                          {"INFO"},
                          {"SENTINEL", "MYID"},
                          {"SENTINEL", "SENTINELS", name}}});
    }
    TRY_ASSIGN(const auto outcomes, fleet.exec_unless_interrupted(calls, deadline));
    for (size_t i = 0; i < asked.size(); i++) asked[i]->details = outcomes[i].replies.and_then(read_sentinel_details);
    return {};
}

}  // namespace redisctl::observe
