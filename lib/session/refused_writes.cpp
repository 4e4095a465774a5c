#include "session/refused_writes.h"

#include "base/text.h"
#include "redis/node_view.h"

#include <algorithm>
#include <string>

namespace redisctl {

namespace {

// The highest value of what CONFIG GET found: the setting has an old and a new name.
int64_t highest(const redis::Value& reply) {
    int64_t value = 0;
    for (const redis::Value& item : reply.elements) value = std::max(value, parse_int(item.text).value_or(0));
    return value;
}

// As the server checks them: a PING is refused with MISCONF where a write would be.
void read_refusal(const std::vector<redis::Value>& replies, redis::NodeView& view) {
    if (replies[0].is_error() && replies[0].error_word() == "MISCONF") {
        view.refuses_writes = "MISCONF";
        return;
    }
    const int64_t wanted = std::max<int64_t>(1, highest(replies[1]));
    if (!view.good_replicas || *view.good_replicas >= wanted) return;
    view.refuses_writes = "NOREPLICAS";
    view.wanted_replicas = wanted;
}

constexpr Millis held_after{1'000};

// A write that is queued and then discarded hangs like any other where clients are paused, and changes nothing (redis
// src/server.c processCommand).
void see_who_holds_writes(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views,
                          bool everyone) {
    std::vector<fleet::Call> calls;
    std::vector<redis::NodeView*> asked;
    for (size_t i = 0; i < instances.size(); i++)
        for (size_t n = 0; n < instances[i].nodes.size(); n++) {
            Result<redis::NodeView>& view = views[i].nodes[n];
            if (!view || view->role != redis::Role::master || !view->refuses_writes.empty()) continue;
            if (!view->may_be_paused && !everyone) continue;
            calls.push_back({&instances[i].nodes[n], {{"MULTI"}, {"SET", "redisctl:probe:paused", "1"}, {"DISCARD"}}});
            asked.push_back(&*view);
        }
    if (calls.empty()) return;
    const std::vector<fleet::Outcome> outcomes = context.fleet().exec(calls, Deadline::after(held_after));
    for (size_t i = 0; i < outcomes.size(); i++)
        if (!outcomes[i].replies && outcomes[i].replies.error().code == ErrorCode::timeout)
            asked[i]->refuses_writes = "PAUSED";
}

}  // namespace

void ask_for_refused_writes(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views,
                            bool everyone) {
    std::vector<fleet::Call> calls;
    std::vector<redis::NodeView*> asked;
    for (size_t i = 0; i < instances.size(); i++)
        for (size_t n = 0; n < instances[i].nodes.size(); n++) {
            Result<redis::NodeView>& view = views[i].nodes[n];
            if (!view || view->role != redis::Role::master) continue;
            if (!view->save_failed && !view->good_replicas) continue;
            calls.push_back({&instances[i].nodes[n], {{"PING"}, {"CONFIG", "GET", "min-*-to-write"}}});
            asked.push_back(&*view);
        }
    const std::vector<fleet::Outcome> outcomes = calls.empty() ? std::vector<fleet::Outcome>() : context.ask(calls);
    for (size_t i = 0; i < outcomes.size(); i++)
        if (outcomes[i].replies) read_refusal(*outcomes[i].replies, *asked[i]);
    // Last, because a master that refuses writes would count this probe like a client's write.
    see_who_holds_writes(context, instances, views, everyone);
}

}  // namespace redisctl
