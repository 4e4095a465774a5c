#include "drill/phases.h"

#include "redis/info_fields.h"
#include "redis/sentinel_event.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace redisctl::drill {

namespace {

constexpr Millis between_questions{50}, silent_after{500};

// redis src/sentinel.c sentinelEvent; {} is the event's node.
constexpr std::array<std::pair<std::string_view, const char*>, 5> event_texts{
    {{"+sdown", "a Sentinel marks {} as down"},
     {"+odown", "the Sentinels agree that {} is down"},
     {"+elected-leader", "a Sentinel is elected leader for the failover of {}"},
     {"+switch-master", "the Sentinels announce {} as the master"},
     {"+convert-to-slave", "a Sentinel makes {} a replica"}}};

}  // namespace

Phases::Phases(Context& context, const AddressTracker& tracker, const InstanceState& state) : tracker_(tracker) {
    for (const fleet::Node& node : tracker.nodes())
        nodes_.push_back({{context, node, {"INFO", "replication"}, between_questions}});
    for (const fleet::Node& node : tracker.sentinels()) sentinels_.push_back(context.fleet().subscribe(node));
    for (const ServiceState& service : state.routes)
        if (service.type == "master")
            services_.push_back({service.name, std::make_unique<kube::EndpointsWatch>(
                                                   *context.client(), state.ns, service.name, Deadline::never())});
}

void Phases::tick(TimePoint now) {
    for (Asked& one : nodes_) ask(one, now);
    for (size_t i = 0; i < sentinels_.size(); i++)
        if (sentinels_[i]->has_news()) hear(*sentinels_[i], tracker_.sentinels()[i]);
    for (Service& service : services_)
        if (service.endpoints->changed()) follow(service, now);
}

void Phases::follow(Service& service, TimePoint now) {
    const std::optional<std::vector<kube::EndpointSlice>>& slices = service.endpoints->slices();
    if (!slices) return;
    std::set<std::string> pods;
    for (const kube::EndpointSlice& slice : *slices)
        for (const kube::Endpoint& endpoint : slice.endpoints)
            if (endpoint.ready) pods.insert(endpoint.pod.empty() ? endpoint.address : endpoint.pod);
    if (service.leads_to && *service.leads_to != pods)
        phases_.push_back({now, pods.empty()
                                    ? fmt::format("Service {} has no ready endpoints", service.name)
                                    : fmt::format("Service {} routes to {}", service.name, fmt::join(pods, " and "))});
    service.leads_to = std::move(pods);
}

void Phases::ask(Asked& one, TimePoint now) {
    const std::optional<Result<redis::Value>> reply = one.question.tick(now);
    if (!reply) return;
    if (!*reply) {
        // A role change closes connections, so a node counts as silent only if the next connection fails too.
        if (++one.failures > 1 && now - one.answered_at > silent_after)
            say_role(one, {}, one.answered_at + between_questions);
        return;
    }
    one.answered_at = now;
    one.failures = 0;
    if (const auto info = redis::read_info(**reply, "replication"))
        say_role(one, redis::text_of(*info, "role") == "master" ? "master" : "replica", now);
}

void Phases::say_role(Asked& one, const std::string& role, TimePoint now) {
    if (one.role == role) return;
    const bool first = one.role == "?";
    const bool was_silent = one.role.empty();
    one.role = role;
    roles_.push_back({now, one.question.node().name, role});
    if (first) return;
    phases_.push_back({now, role.empty() ? one.question.node().name + " does not respond"
                            : was_silent ? fmt::format("{} responds again, as a {}", one.question.node().name, role)
                                         : fmt::format("{} is a {}", one.question.node().name, role)});
}

void Phases::hear(fleet::Subscription& sentinel, const fleet::Node& speaker) {
    for (const fleet::Told& message : sentinel.take()) {
        const redis::SentinelEvent event = redis::read_sentinel_event(message.channel, message.message);
        const auto meaning = std::ranges::find(event_texts, event.channel, [](const auto& one) { return one.first; });
        if (meaning == event_texts.end() ||
            (event.kind != "master" && event.channel != "+switch-master" && event.channel != "+convert-to-slave"))
            continue;
        agreed_down_ |= event.channel == "+odown";
        forced_ |= event.channel == "+elected-leader" && !agreed_down_;
        const redis::SentinelAddress& about = event.channel == "+switch-master" ? event.moved : event.about;
        const std::string what =
            fmt::format(fmt::runtime(meaning->second), tracker_.name_of(about.host, about.port, speaker));
        if (reported_.insert(what).second) phases_.push_back({message.at, what});
    }
}

}  // namespace redisctl::drill
