#include "session/views.h"

#include "base/reasons.h"
#include "redis/info_fields.h"
#include "redis/keyspace.h"
#include "redis/node_view.h"
#include "redis/reply_error.h"
#include "redis/sentinel_view.h"
#include "redis/statistics.h"
#include "session/jump_pods.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <span>

namespace redisctl {

namespace {

// Redis refuses writes above maxmemory where nothing is evicted; buffers of replicas and of the AOF do not count.
void see_full_memory(const redis::InfoFields& info, redis::NodeView& view) {
    const int64_t limit = redis::count_of(info, "maxmemory").value_or(0);
    const int64_t used = redis::count_of(info, "used_memory").value_or(0) -
                         redis::count_of(info, "mem_not_counted_for_evict").value_or(0);
    if (limit <= 0 || used <= limit || redis::can_evict(info)) return;
    view.refuses_writes = "OOM";
    // A quarter more, in whole MiB. While it saves it can need all its memory a second time.
    constexpr int64_t mib = 1 << 20;
    const int64_t larger = (used / 4 * 5 / mib + 1) * mib;
    if (larger <= redis::count_of(info, "total_system_memory").value_or(0) / 2) view.larger_maxmemory = larger;
}

// The whole INFO in place of its section persistence: it has the memory too.
constexpr size_t whole_info = 2;

bool is_cluster_node(const std::vector<redis::Value>& replies) {
    return replies.size() > whole_info && replies[whole_info].text.find("\ncluster_enabled:1") != std::string::npos;
}

fleet::Call node_call(const Context& context, const fleet::Node& node) {
    fleet::Call call{&node, redis::node_view_requests()};
    call.requests[whole_info] = {"INFO"};
    if (context.reads_stalls) std::ranges::move(redis::stall_requests(), std::back_inserter(call.requests));
    // Any other server would count the request as a failed command.
    call.follow_up = [](const std::vector<redis::Value>& replies) {
        return is_cluster_node(replies) ? std::vector<redis::Request>{{"CLUSTER", "INFO"}}
                                        : std::vector<redis::Request>();
    };
    return call;
}

// Removes the reply to CLUSTER INFO, if there is one. With cluster-require-full-coverage no, the state stays "ok".
bool take_cluster_failure(std::vector<redis::Value>& replies) {
    const size_t extra = replies.size() - std::min(replies.size(), redis::node_view_requests().size());
    if (!is_cluster_node(replies) || extra % redis::stall_requests().size() != 1) return false;
    const redis::InfoFields cluster = redis::parse_info(replies.back().text);
    replies.pop_back();
    return redis::text_of(cluster, "cluster_state") == "fail" || redis::count_of(cluster, "cluster_slots_fail") > 0;
}

// Writers to a paused master count as blocked, like clients that wait for a list element. Valkey tells them apart.
void see_waiting_clients(const redis::InfoFields& info, redis::NodeView& view) {
    const std::string reason = redis::text_of(info, "paused_reason");
    if (!reason.empty() && reason != "none") view.refuses_writes = "PAUSED";
    view.may_be_paused = reason.empty() && redis::count_of(info, "blocked_clients").value_or(0) > 0;
}

// Takes the outcome by value, so that each node's replies are freed as its view is made.
Result<redis::NodeView> node_view(fleet::Outcome outcome, const fleet::Node& node) {
    TRY(outcome.replies);
    const bool is_cluster_down = take_cluster_failure(*outcome.replies);
    const std::span replies(*outcome.replies);
    const auto about_view = replies.first(std::min(replies.size(), redis::node_view_requests().size()));
    TRY_ASSIGN(redis::NodeView view, redis::parse_node_view({about_view.begin(), about_view.end()}));
    view.is_cluster_down = is_cluster_down;
    const auto stalls = replies.subspan(about_view.size());
    redis::StatisticsReplies statistics{
        SteadyClock::now(), std::move(replies[whole_info].text), {stalls.begin(), stalls.end()}};
    if (view.role == redis::Role::master) {
        const redis::InfoFields info = redis::parse_info(statistics.info);
        see_full_memory(info, view);
        see_waiting_clients(info, view);
    }
    view.statistics = std::make_shared<const redis::StatisticsReplies>(std::move(statistics));
    if (view.role != redis::Role::sentinel) return view;
    std::string hint = node.pod.empty() ? Hint::again("--sentinel", node.name).text() : std::string();
    return fail(Error{ErrorCode::protocol,
                      fmt::format("{} is a Sentinel, not a Redis server", node.name),
                      {},
                      std::move(hint),
                      "SENTINEL"});
}

// The names of the masters whose replicas and Sentinels are read after the first reply.
std::vector<std::string> other_master_names(const redis::SentinelView& view, const std::string& expected) {
    constexpr size_t at_most = 16;
    std::vector<std::string> names;
    for (const redis::SentinelMaster& master : view.masters)
        if (master.name != expected && names.size() < at_most) names.push_back(master.name);
    return names;
}

Result<redis::SentinelView> first_sentinel_view(const std::vector<redis::Value>& replies) {
    return redis::parse_sentinel_view({replies.begin(), replies.begin() + std::ssize(redis::sentinel_view_requests())});
}

std::string expected_master_name(const Context& context) {
    return context.globals().master_name.empty() ? "mymaster" : context.globals().master_name;
}

constexpr auto has_timed_out = [](const auto& view) { return !view && view.error().code == ErrorCode::timeout; };

bool was_cut_off(const fleet::Outcome& outcome) {
    if (outcome.replies) return false;
    const Error& error = outcome.replies.error();
    // With TLS or a port-forward, a reset has another reason than an orderly close.
    if (error.reason == reasons::tls) return error.cause.find("alert") == std::string::npos;
    if (error.reason == reasons::port_refused) return error.cause.find("connection reset") != std::string::npos;
    return error.reason == reasons::closed;
}

bool lacks_answer(const fleet::Outcome& outcome) {
    return !outcome.replies || fleet::is_login_refused(outcome);
}

void repeat_calls(Context& context, const std::vector<fleet::Call>& calls, std::vector<fleet::Outcome>& outcomes,
                  bool (*is_wanted)(const fleet::Outcome&)) {
    std::vector<size_t> indexes;
    std::vector<fleet::Call> again;
    for (size_t i = 0; i < calls.size(); i++) {
        if (!is_wanted(outcomes[i])) continue;
        indexes.push_back(i);
        again.push_back(calls[i]);
    }
    if (again.empty()) return;
    std::vector<fleet::Outcome> later = context.ask(again);
    for (size_t i = 0; i < indexes.size(); i++) outcomes[indexes[i]] = std::move(later[i]);
}

}  // namespace

std::vector<fleet::Outcome> ask_with_retry(Context& context, const std::vector<fleet::Call>& calls) {
    std::vector<fleet::Outcome> outcomes = context.ask(calls);
    const Deadline give_up = Deadline::after(Millis(2'000));
    for (const Millis pause : {Millis(0), Millis(10), Millis(30), Millis(60)}) {
        if (give_up.passed() || std::ranges::none_of(outcomes, was_cut_off)) break;
        if (!context.loop().pause(Deadline::after(pause))) break;
        repeat_calls(context, calls, outcomes, was_cut_off);
    }
    if (context.renew_credentials(outcomes)) repeat_calls(context, calls, outcomes, lacks_answer);
    return outcomes;
}

// Asking for the expected name at once saves most instances a second round trip.
fleet::Call sentinel_call(const fleet::Node& sentinel, const std::string& expected) {
    fleet::Call call{&sentinel, redis::sentinel_view_requests()};
    std::ranges::move(redis::sentinel_memory_requests(expected), std::back_inserter(call.requests));
    call.follow_up = [expected](const std::vector<redis::Value>& replies) {
        std::vector<redis::Request> requests;
        if (const auto view = first_sentinel_view(replies))
            for (const std::string& name : other_master_names(*view, expected))
                std::ranges::move(redis::sentinel_memory_requests(name), std::back_inserter(requests));
        return requests;
    };
    return call;
}

Result<redis::SentinelView> sentinel_view(const fleet::Outcome& outcome, const std::string& expected) {
    TRY(outcome.replies);
    const std::vector<redis::Value>& replies = *outcome.replies;
    Result<redis::SentinelView> read = first_sentinel_view(replies);
    if (!read) return fail(redis::as_sentinel_error(read.error()));
    redis::SentinelView view = std::move(*read);
    std::vector<std::string> names = other_master_names(view, expected);
    names.insert(names.begin(), expected);
    const auto count = std::ssize(redis::sentinel_memory_requests(expected));
    auto next = replies.begin() + std::ssize(redis::sentinel_view_requests());
    for (size_t i = 0; i < names.size() && replies.end() - next >= count; i++, next += count) {
        const auto master = std::ranges::find(view.masters, names[i], &redis::SentinelMaster::name);
        if (master == view.masters.end()) continue;
        Result<redis::SentinelMemory> memory = redis::parse_sentinel_memory({next, next + count});
        master->refuses_lists = !memory;
        if (memory) master->memory = std::move(*memory);
    }
    return view;
}

void ask_proxies(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views) {
    std::vector<fleet::Call> calls;
    std::vector<model::ProxyAnswer*> answers;
    for (size_t i = 0; i < instances.size(); i++) {
        views[i].proxies.resize(instances[i].proxies.size());
        for (size_t n = 0; n < instances[i].proxies.size(); n++) {
            if (!instances[i].proxies[n].can_be_probed) continue;
            calls.push_back({&instances[i].proxies[n].node, {{"INFO", "server"}}});
            answers.push_back(&views[i].proxies[n]);
        }
    }
    if (calls.empty()) return;
    const std::vector<fleet::Outcome> outcomes = ask_with_retry(context, calls);
    for (size_t i = 0; i < outcomes.size(); i++) {
        const auto& replies = outcomes[i].replies;
        if (!replies)
            answers[i]->closes = replies.error().reason == reasons::closed || fleet::is_refused(replies.error());
        else if (const auto info = redis::read_info(replies->front(), "server"))
            answers[i]->run_id = redis::text_of(*info, "run_id");
    }
}

void ask_views(Context& context, std::vector<fleet::Instance>& instances, std::vector<Views>& views) {
    const std::string expected = expected_master_name(context);
    std::vector<fleet::Call> calls;
    std::vector<CalledNode> called;
    for (size_t i = 0; i < instances.size(); i++) {
        for (fleet::Node& node : std::span(instances[i].nodes).subspan(views[i].nodes.size())) {
            calls.push_back(node_call(context, node));
            called.push_back({&instances[i], &node});
        }
        for (fleet::Node& sentinel : std::span(instances[i].sentinels).subspan(views[i].sentinels.size())) {
            calls.push_back(sentinel_call(sentinel, expected));
            called.push_back({&instances[i], &sentinel});
        }
    }
    std::vector<fleet::Outcome> outcomes = ask_around_kubelets(context, called, calls);
    size_t next = 0;
    // The fleet has explained the calls that failed. A refusal inside a reply is only found here.
    for (size_t i = 0; i < instances.size(); i++) {
        while (views[i].nodes.size() < instances[i].nodes.size()) {
            const fleet::Node& node = instances[i].nodes[views[i].nodes.size()];
            const bool has_replied = outcomes[next].replies.has_value();
            auto& view = views[i].nodes.emplace_back(node_view(std::move(outcomes[next++]), node));
            if (!view && has_replied) context.explain_rejection(node, view.error());
        }
        while (views[i].sentinels.size() < instances[i].sentinels.size()) {
            const fleet::Node& sentinel = instances[i].sentinels[views[i].sentinels.size()];
            const bool has_replied = outcomes[next].replies.has_value();
            auto& view = views[i].sentinels.emplace_back(sentinel_view(outcomes[next++], expected));
            if (!view && has_replied) context.explain_rejection(sentinel, view.error());
        }
    }
}

bool has_timeout(const Views& views) {
    return std::ranges::any_of(views.nodes, has_timed_out) || std::ranges::any_of(views.sentinels, has_timed_out);
}

void refresh_views(Context& context, const std::vector<fleet::Instance>& instances, std::vector<Views>& views) {
    const std::string expected = expected_master_name(context);
    std::vector<fleet::Call> calls;
    for (size_t i = 0; i < instances.size(); i++) {
        for (size_t n = 0; n < views[i].nodes.size(); n++)
            if (views[i].nodes[n]) calls.push_back(node_call(context, instances[i].nodes[n]));
        for (size_t n = 0; n < views[i].sentinels.size(); n++)
            if (views[i].sentinels[n]) calls.push_back(sentinel_call(instances[i].sentinels[n], expected));
    }
    std::vector<fleet::Outcome> outcomes = ask_with_retry(context, calls);
    // This round has less time than the first, so a timeout in it is no evidence against the node.
    const auto replace = [](auto& view, auto fresh) {
        if (!has_timed_out(fresh)) view = std::move(fresh);
    };
    size_t next = 0;
    for (size_t i = 0; i < instances.size(); i++) {
        for (size_t n = 0; n < views[i].nodes.size(); n++)
            if (views[i].nodes[n])
                replace(views[i].nodes[n], node_view(std::move(outcomes[next++]), instances[i].nodes[n]));
        for (Result<redis::SentinelView>& view : views[i].sentinels)
            if (view) replace(view, sentinel_view(outcomes[next++], expected));
    }
}

}  // namespace redisctl
