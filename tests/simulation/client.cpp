#include "client.h"

#include "base/reasons.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace redisctl::simulation {

namespace {

// Long enough for the Sentinels to replace a master that has become a replica.
constexpr Millis long_absence{35'000};

tl::unexpected<Error> no_answer(const char* reason = reasons::no_answer) {
    return fail(Error{ErrorCode::timeout, "no answer", "", "", reason});
}

std::vector<Fault> make_faults() {
    using Client = SimulatedClient;
    std::vector<Fault> faults{
        {"request lost", [](Client& client) { client.cut_until = SteadyClock::now() + Millis(2); }},
        {"answer lost", [](Client& client) { client.loses_answer = true; }},
        {"network cut", [](Client& client) { client.cut_until = SteadyClock::now() + long_absence; }},
        {"API server down", [](Client& client) { client.api_down_until = SteadyClock::now() + Millis(12'000); }},
        {"suspended", [](Client& client) { client.model.advance(long_absence); }},
        {"killed, resumed", [](Client&) { throw Killed(Millis(50), false); }},
        {"killed, aborted", [](Client&) { throw Killed(Millis(50), true); }},
        {"killed, resumed late", [](Client&) { throw Killed(long_absence, false); }},
        {"killed, aborted late", [](Client&) { throw Killed(long_absence, true); }},
        {"b promoted", [](Client& client) { client.model.promote_by_hand("b"); }},
    };
    for (const char* node : {"m", "a", "b"}) {
        const std::string name = node;
        faults.push_back({name + " hangs", [node](Client& client) { client.model.hang(node, Millis(9'000)); }});
        faults.push_back(
            {name + " restarts", [node](Client& client) { client.model.restart(node, true, Millis(2'000)); }});
        faults.push_back(
            {name + " restarts empty", [node](Client& client) { client.model.restart(node, false, Millis(500)); }});
    }
    return faults;
}

}  // namespace

const std::vector<Fault>& all_faults() {
    static const std::vector<Fault> faults = make_faults();
    return faults;
}

void SimulatedClient::begin_request() {
    loses_answer = false;
    model.begin_request();
    if (counts_requests)
        if (const auto fault = schedule_.find(requests++); fault != schedule_.end()) fault->second->begin(*this);
    model.advance(Millis(1));
}

changes::Answer SimulatedClient::answer(const changes::Ask& ask) {
    if (SteadyClock::now() < cut_until) return no_answer();
    if (const auto node = model.nodes.find(ask.node); node != model.nodes.end()) {
        if (node->second.is_down()) return fail(ErrorCode::unreachable, "no connection", std::strerror(ECONNREFUSED));
        if (!node->second.responds()) return no_answer();
    }
    std::vector<redis::Value> replies;
    // REPLCONF GETACK has no reply.
    for (const changes::Words& words : ask.requests)
        if (words.front() != "REPLCONF") replies.push_back(model.command(ask.node, words));
    if (loses_answer) return no_answer();
    return replies;
}

std::vector<changes::Answer> SimulatedClient::ask(std::span<const changes::Ask> asks, Deadline deadline) {
    if (asks.empty()) return {};
    begin_request();
    std::vector<changes::Answer> answers;
    for (const changes::Ask& one : asks) answers.push_back(answer(one));
    const auto has_timed_out = [](const changes::Answer& one) {
        return !one && one.error().code == ErrorCode::timeout;
    };
    if (std::ranges::any_of(answers, has_timed_out)) model.advance(deadline.left());
    return answers;
}

Result<void> SimulatedClient::pause(Millis duration) {
    model.advance(duration);
    return {};
}

Result<void> SimulatedClient::begin_api_request() {
    begin_request();
    if (SteadyClock::now() >= std::max(cut_until, api_down_until)) return {};
    model.advance(Millis(1'000));
    return no_answer();
}

Result<kube::Service> SimulatedClient::service(const std::string&) {
    TRY(begin_api_request());
    kube::Service found;
    found.selector = {{"pod", model.selected_pod}};
    return found;
}

Result<void> SimulatedClient::patch(changes::ObjectKind, const std::string&, const std::vector<kube::PatchOp>& ops) {
    TRY(begin_api_request());
    if (nlohmann::json::parse(ops.front().value).at("pod") != model.selected_pod)
        return fail(Error{ErrorCode::conflict, "the selector has changed", "", "", reasons::patch_test});
    model.selected_pod = nlohmann::json::parse(ops.back().value).at("pod");
    if (loses_answer) return no_answer(reasons::unknown_outcome);
    return {};
}

Result<std::vector<kube::EndpointSlice>> SimulatedClient::endpoints(const std::string&) {
    TRY(begin_api_request());
    std::vector<kube::EndpointSlice> slices(1);
    kube::Endpoint& endpoint = slices.front().endpoints.emplace_back();
    endpoint.pod = model.selected_pod;
    endpoint.ready = true;
    return slices;
}

Result<void> SimulatedClient::await_endpoints(const std::string& name, const EndpointsPredicate& predicate,
                                              Deadline deadline) {
    TRY_ASSIGN(const auto slices, endpoints(name));
    if (predicate(slices)) return {};
    model.advance(deadline.left());
    return no_answer();
}

}  // namespace redisctl::simulation
