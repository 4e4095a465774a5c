#include "observe/refused_writes.h"

#include "base/text.h"
#include "redis/node_view.h"

#include <algorithm>

namespace redisctl::observe {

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

struct MasterCalls {
    std::vector<fleet::Call> calls;
    std::vector<redis::NodeView*> views;
};

template <class Wanted>
MasterCalls calls_to_masters(const std::vector<fleet::Instance>& instances, std::vector<Views>& views,
                             const std::vector<redis::Request>& requests, Wanted wanted) {
    MasterCalls masters;
    for (size_t i = 0; i < instances.size(); i++)
        for (size_t n = 0; n < instances[i].nodes.size(); n++) {
            Result<redis::NodeView>& view = views[i].nodes[n];
            if (!view || view->role != redis::Role::master || !wanted(*view)) continue;
            masters.calls.push_back({&instances[i].nodes[n], requests});
            masters.views.push_back(&*view);
        }
    return masters;
}

// A stop hook pauses the master before the Sentinels replace it (rules/hand_over.h).
void suspect_pause_of_replaced_masters(const std::vector<fleet::Instance>& instances, std::vector<Views>& views) {
    const auto is_master = [](const Result<redis::NodeView>& view) {
        return view && view->role == redis::Role::master;
    };
    for (size_t i = 0; i < instances.size(); i++) {
        if (instances[i].sentinels.empty() || std::ranges::count_if(views[i].nodes, is_master) != 2) continue;
        for (size_t n = 0; n < instances[i].nodes.size(); n++)
            if (instances[i].nodes[n].terminating && is_master(views[i].nodes[n]))
                views[i].nodes[n]->may_be_paused = true;
    }
}

}  // namespace

void ask_for_refused_writes(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views,
                            bool everyone) {
    const auto may_refuse = [](const redis::NodeView& view) { return view.save_failed || view.good_replicas; };
    MasterCalls asked = calls_to_masters(instances, views, {{"PING"}, {"CONFIG", "GET", "min-*-to-write"}}, may_refuse);
    auto outcomes = asked.calls.empty() ? std::vector<fleet::Outcome>() : context.ask(asked.calls);
    for (size_t i = 0; i < outcomes.size(); i++)
        if (outcomes[i].replies) read_refusal(*outcomes[i].replies, *asked.views[i]);

    // A write that is queued and then discarded blocks where clients are paused, and changes nothing (redis
    // src/server.c processCommand). It comes last, because a master that refuses writes would count it like a client's
    // write.
    suspect_pause_of_replaced_masters(instances, views);
    asked = calls_to_masters(
        instances, views, {{"MULTI"}, {"SET", "redisctl:probe:paused", "1"}, {"DISCARD"}},
        [&](const redis::NodeView& view) { return view.refuses_writes.empty() && (view.may_be_paused || everyone); });
    if (asked.calls.empty()) return;
    // The comparison below needs a second connection, which is not worth opening without a sign of a pause.
    if (std::ranges::none_of(asked.views, &redis::NodeView::may_be_paused)) {
        outcomes = context.fleet().exec(asked.calls, Deadline::after(held_after));
        if (std::ranges::all_of(outcomes, [](const fleet::Outcome& one) { return one.replies.has_value(); })) return;
    }
    // A slow master delays reads too, and a paused one does not.
    for (size_t i = 0; i < asked.views.size(); i++) asked.calls.push_back({asked.calls[i].node, {{"PING"}}});
    outcomes = context.fleet().exec(asked.calls, Deadline::after(held_after));
    for (size_t i = 0; i < asked.views.size(); i++) {
        const auto& write = outcomes[i].replies;
        const bool is_held = !write && write.error().code == ErrorCode::timeout;
        if (is_held && outcomes[asked.views.size() + i].replies) asked.views[i]->refuses_writes = "PAUSED";
    }
}

}  // namespace redisctl::observe
