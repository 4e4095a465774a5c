#include "changes/executor/shared_reading.h"

#include "redis/node_view.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace redisctl::changes {

namespace {

constexpr Millis joint_reading_timeout{1'000};
// Limits the load that a loop of polls puts on the API server.
constexpr Millis shortest_joint_poll_interval{100};
// A server that is slow, compared with the network, makes each reading expire before it is complete.
constexpr int most_late_readings = 3;

JointRequest joint_request_of(const Plan& plan) {
    JointRequest request;
    std::vector<Words> of_node = redis::node_view_requests();
    of_node.push_back({"INFO", "errorstats"});
    for (const auto& [node, run_id] : plan.baseline.run_ids)
        if (plan.addresses.contains(node)) request.asks.push_back({node, of_node});

    std::map<std::string, std::string> master_names;  // by Sentinel
    for (const Step& step : plan.steps) {
        if (const auto* patch = std::get_if<PatchSelector>(&step.action)) request.services.insert(patch->service);
        if (const auto* label = std::get_if<PatchLabel>(&step.action)) request.pods.insert(label->pod);
        if (const auto* wait = std::get_if<AwaitEndpoints>(&step.action)) request.endpoints.insert(wait->service);
        if (const auto* notice = std::get_if<NotifySentinels>(&step.action))
            for (const NotifySentinels::Hello& hello : notice->words) master_names[hello.sentinel] = notice->master;
    }
    for (const auto& [sentinel, name] : master_names)
        request.asks.push_back({sentinel, {{"SENTINEL", "MASTER", name}}});
    return request;
}

}  // namespace

SharedReadingClient::SharedReadingClient(InstanceClient& client, const Plan& plan, std::function<bool()> may_read_all)
    : client_(client),
      may_read_all_(std::move(may_read_all)),
      request_(joint_request_of(plan)),
      is_sharing_(plan.mode == Mode::planned && !plan.engine.empty() && plan.new_nodes.empty()) {}

InstanceClient& SharedReadingClient::direct() {
    reading_.reset();
    return client_;
}

bool SharedReadingClient::covers(const Ask& ask) const {
    const auto shared = std::ranges::find(request_.asks, ask.node, &Ask::node);
    if (shared == request_.asks.end()) return false;
    return std::ranges::all_of(ask.requests,
                               [&](const Words& words) { return std::ranges::count(shared->requests, words) > 0; });
}

const JointReading* SharedReadingClient::current_reading() {
    if (!is_sharing_ || !may_read_all_()) return nullptr;
    const Micros lifetime = client_.reading_lifetime();
    if (lifetime == Micros(0)) return nullptr;
    const auto age = [this] { return SteadyClock::now() - requested_at_; };
    if (reading_ && age() < lifetime) return &*reading_;
    if (has_paused_ && age() < shortest_joint_poll_interval) return nullptr;

    has_paused_ = false;
    requested_at_ = SteadyClock::now();
    reading_ = client_.read_jointly(request_, Deadline::after(joint_reading_timeout));
    if (reading_ && age() < lifetime) {
        late_readings_ = 0;
        return &*reading_;
    }
    late_readings_++;
    if (!reading_ || late_readings_ == most_late_readings) stop_sharing();
    return nullptr;
}

std::vector<Answer> SharedReadingClient::ask(std::span<const Ask> asks, Deadline deadline) {
    if (asks.empty()) return client_.ask(asks, deadline);
    const Millis timeout = deadline.left();
    const bool is_covered = is_sharing_ && std::ranges::all_of(asks, [this](const Ask& one) { return covers(one); });
    const JointReading* reading = is_covered ? current_reading() : nullptr;
    if (reading == nullptr) {
        // A bystander that has timed out must not use up the time of the nodes that are asked.
        if (is_covered) deadline = Deadline::after(timeout);
        std::vector<Answer> answers = direct().ask(asks, deadline);
        if (std::ranges::any_of(answers, [](const Answer& one) { return !one; })) stop_sharing();
        return answers;
    }
    std::vector<Answer> answers;
    answers.reserve(asks.size());
    for (const Ask& one : asks) {
        const std::vector<Words>& sent = std::ranges::find(request_.asks, one.node, &Ask::node)->requests;
        Answer& answer = answers.emplace_back();
        for (const Words& words : one.requests) {
            const auto index = static_cast<size_t>(std::ranges::find(sent, words) - sent.begin());
            answer->push_back(reading->replies.at(one.node).at(index));
        }
    }
    return answers;
}

Result<kube::Service> SharedReadingClient::service(const std::string& name) {
    const JointReading* reading = request_.services.contains(name) ? current_reading() : nullptr;
    if (reading == nullptr) return direct().service(name);
    return reading->services.at(name);
}

Result<kube::Pod> SharedReadingClient::pod(const std::string& name) {
    const JointReading* reading = request_.pods.contains(name) ? current_reading() : nullptr;
    if (reading == nullptr) return direct().pod(name);
    return reading->pods.at(name);
}

Result<std::vector<kube::EndpointSlice>> SharedReadingClient::endpoints(const std::string& service) {
    const JointReading* reading = request_.endpoints.contains(service) ? current_reading() : nullptr;
    if (reading == nullptr) return direct().endpoints(service);
    return reading->endpoints.at(service);
}

Result<void> SharedReadingClient::await_endpoints(
    const std::string& service, const std::function<bool(const std::vector<kube::EndpointSlice>&)>& predicate,
    Deadline deadline) {
    const JointReading* reading = request_.endpoints.contains(service) ? current_reading() : nullptr;
    if (reading != nullptr && predicate(reading->endpoints.at(service))) return {};
    return direct().await_endpoints(service, predicate, deadline);
}

Result<void> SharedReadingClient::pause(Millis duration) {
    has_paused_ = true;
    return direct().pause(duration);
}

}  // namespace redisctl::changes
