#include "client.h"

#include "base/reasons.h"
#include "kube/objects.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace redisctl::simulation {

namespace {

// Long enough for the Sentinels to replace a master that has become a replica.
constexpr Millis long_absence{35'000};

std::unexpected<Error> no_answer(const char* reason = reasons::no_answer) {
    return fail(Error{ErrorCode::timeout, "no answer", "", "", reason});
}

Fault kill_fault(std::string name, Killed::Next next, Millis delay) {
    return {std::move(name), [=](SimulatedClient&) { throw Killed(next, delay); }, true};
}

size_t sentinel_number(const std::string& name) {
    return static_cast<size_t>(name.at(name.find_first_of(":/") - 1) - '0');
}

bool is_read(const changes::Words& words) {
    constexpr std::array reads{"INFO", "ROLE", "PING", "REPLCONF", "SENTINEL", "PUBLISH", "TIME", "COMMAND", "GET"};
    const std::string& verb = words.front();
    return std::ranges::count(reads, verb) > 0 || (verb == "CLIENT" && words.at(1) == "ID") ||
           (verb == "CONFIG" && words.at(1) == "GET");
}

}  // namespace

std::vector<Fault> faults_on(Platform platform) {
    using Client = SimulatedClient;
    const auto after = [](Millis duration) { return SteadyClock::now() + duration; };
    std::vector<Fault> faults{
        {"request lost", [=](Client& client) { client.cut_until = after(Millis(2)); }},
        {"answer lost", [](Client& client) { client.loses_answer = true; }},
        {"network cut", [=](Client& client) { client.cut_until = after(long_absence); }},
        {"suspended", [](Client& client) { client.model.advance(long_absence); }},
        {"2 is promoted", [](Client& client) { client.model.promote_by_hand(2); }},
        kill_fault("killed", Killed::Next::watchdog, Millis(50)),
        kill_fault("killed with the watchdog", Killed::Next::status, Millis(2'000)),
        kill_fault("killed, user is late", Killed::Next::status, long_absence),
        kill_fault("killed, aborted", Killed::Next::abort, Millis(2'000)),
        kill_fault("killed, aborted late", Killed::Next::abort, long_absence),
    };
    if (platform == Platform::kubernetes)
        faults.push_back({"API server down", [=](Client& client) { client.api_down_until = after(Millis(12'000)); }});
    for (size_t i = 0; i < node_count; i++) {
        const auto add = [&](const char* what, std::function<void(Client&)> begin) {
            faults.push_back({fmt::format("{} {}", i, what), std::move(begin)});
        };
        add("hangs", [i](Client& client) { client.model.hang(i, Millis(9'000)); });
        add("restarts", [i](Client& client) { client.model.restart(i, RestartWith::all_data, Millis(2'000)); });
        add("restarts empty", [i](Client& client) { client.model.restart(i, RestartWith::nothing, Millis(500)); });
        if (i > 0) add("lags", [=](Client& client) { client.model.nodes.at(i).stalled_until = after(Millis(5'000)); });
    }
    return faults;
}

std::string uid_of(const Model& model, size_t node) {
    return fmt::format("uid-{}-{}", node, model.nodes.at(node).pod_generation);
}

void SimulatedClient::begin_request() {
    if (is_joint_) return;
    loses_answer = false;
    model.begin_request();
    if (const auto fault = schedule_.find(requests++); fault != schedule_.end()) {
        if (is_traced) fmt::print("== {} at request {}\n", fault->second->name, fault->first);
        fault->second->begin(*this);
    }
    model.advance(Millis(1));
}

void SimulatedClient::check_lock_is_free() {
    // Without the API server, a guard may still undo its own detachment.
    const TimePoint now = SteadyClock::now();
    if (now < model.locked_by_user_until && now >= api_down_until)
        model.violations.insert("a change was made under another command's lock");
}

changes::Answer SimulatedClient::answer(const changes::Ask& ask) {
    if (SteadyClock::now() < cut_until) return no_answer();
    const std::optional<size_t> node = ask.node.ends_with("/sentinel") ? std::nullopt : node_at(ask.node);
    const bool is_down = node ? model.nodes.at(*node).is_down() : model.is_sentinel_down(sentinel_number(ask.node));
    if (node && model.nodes.at(*node).is_cut_off()) return no_answer("");
    if (is_down) return fail(ErrorCode::unreachable, "no connection", std::strerror(ECONNREFUSED));
    if (node && !model.nodes.at(*node).responds()) return no_answer();
    std::vector<redis::Value> replies;
    replies.reserve(ask.requests.size());
    for (const changes::Words& words : ask.requests) {
        if (!is_read(words)) {
            waited_ = Millis(0);
            commands++;
            check_lock_is_free();
        }
        const bool starts_failover = words.front() == "SENTINEL" && words.at(1) == "FAILOVER";
        if (is_traced && (starts_failover || !is_read(words)))
            fmt::print("    {} {}> {:.60}\n", requests - 1, ask.node, fmt::format("{}", fmt::join(words, " ")));
        if (words.front() == "REPLCONF") continue;  // GETACK has no reply
        if (node)
            replies.push_back(model.node_command(*node, words));
        else
            replies.push_back(model.sentinel_command(sentinel_number(ask.node), words));
    }
    if (loses_answer) return no_answer();
    return replies;
}

std::vector<changes::Answer> SimulatedClient::ask(std::span<const changes::Ask> asks, Deadline deadline) {
    if (asks.empty()) return {};
    begin_request();
    if (const Result<void> allowed = check_authority(); !allowed) return {asks.size(), fail(allowed.error())};
    std::vector<changes::Answer> answers;
    answers.reserve(asks.size());
    for (const changes::Ask& one : asks) answers.push_back(answer(one));
    loses_answer = false;
    const auto has_timed_out = [](const changes::Answer& one) {
        return !one && one.error().code == ErrorCode::timeout;
    };
    if (std::ranges::any_of(answers, has_timed_out)) model.advance(deadline.left());
    return answers;
}

std::optional<changes::JointReading> SimulatedClient::read_jointly(const changes::JointRequest& request,
                                                                   Deadline deadline) {
    changes::JointReading reading;
    bool is_complete = true;
    const auto keep = [&](auto& place, const auto& result) {
        is_complete = is_complete && result.has_value();
        if (result) place = *result;
    };
    const std::vector<changes::Answer> answers = ask(request.asks, deadline);
    for (size_t i = 0; i < answers.size(); i++) keep(reading.replies[request.asks[i].node], answers[i]);
    is_joint_ = true;
    for (const std::string& name : request.services) keep(reading.services[name], service(name));
    for (const std::string& name : request.pods) keep(reading.pods[name], pod(name));
    for (const std::string& name : request.endpoints) keep(reading.endpoints[name], endpoints(name));
    is_joint_ = false;
    if (!is_complete) return std::nullopt;
    return reading;
}

// A sleep may always last longer than requested. Using that, a long wait needs few polls.
Result<void> SimulatedClient::pause(Millis duration) {
    duration = std::max(duration, std::min(waited_ / 2, Millis(2'000)));
    waited_ += duration;
    model.advance(duration);
    return {};
}

Result<fleet::HistoryPart> SimulatedClient::history(const std::string& node, const fleet::HistoryRange& range,
                                                    Deadline deadline) {
    fleet::HistoryPart part;
    TRY_ASSIGN(part.view, ask_one({node, redis::node_view_requests()}, deadline).and_then(redis::parse_node_view));
    const std::string obstacle = fleet::why_not_in_backlog(part.view, range);
    if (!obstacle.empty()) return fail(ErrorCode::refused, "the backlog cannot be read", obstacle);
    for (const StreamEntry& entry : model.nodes.at(node_at(node).value()).backlog)
        if (entry.end_offset >= range.from) part.bytes += stream_bytes(entry.write);
    return part;
}

// redisctl reads the data as a replica does, so it waits as long as one.
Result<std::string> SimulatedClient::save_all(const std::string& node, const std::string& directory,
                                              const std::string& /*passphrase_file*/) {
    TRY(ask_one({node, {{"PING"}}}, Millis(1'000)));
    Node& source = model.nodes.at(node_at(node).value());
    if (source.is_loading()) return fail(ErrorCode::server, "LOADING");
    if (!source.is_master() && !source.link_up) return fail(ErrorCode::server, "NOMASTERLINK");
    model.begin_full_resync(source);
    const std::string replid = source.replid;
    model.advance(model.full_resync_time + model.slow_save_time);
    if (source.replid != replid) return fail(ErrorCode::unreachable, "the connection was closed");
    if (is_traced) fmt::print("    {} {}> PSYNC: {} keys saved\n", requests - 1, node, source.writes.size());
    model.mark_expendable(source.writes);
    return directory + "/saved.rdb";
}

Result<void> SimulatedClient::begin_api_request() {
    begin_request();
    if (SteadyClock::now() >= std::max({cut_until, api_down_until, model.api_down_until})) return {};
    model.advance(Millis(1'000));
    return no_answer();
}

Result<void> SimulatedClient::end_api_change() const {
    if (loses_answer) return no_answer(reasons::uncertain);
    return {};
}

Result<kube::Service> SimulatedClient::service(const std::string& name) {
    TRY(begin_api_request());
    const Service& stored = model.services.at(name);
    kube::Service found;
    found.selector = {{"app.kubernetes.io/name", "redis"}, {"app.kubernetes.io/instance", "redis"}};
    found.selector[std::string(kube::pod_name_label)] = stored.pod;
    found.meta.annotations.insert(stored.annotations.begin(), stored.annotations.end());
    return found;
}

Result<kube::Pod> SimulatedClient::pod(const std::string& name) {
    TRY(begin_api_request());
    const size_t node = node_at(name).value();
    if (model.release && model.release->pods.at(node).is_missing) return fail(ErrorCode::not_found, "no such pod");
    kube::Pod found;
    found.meta.uid = uid_of(model, node);
    found.meta.terminating = model.release && model.release->pods.at(node).deleted_at;
    return found;
}

Result<void> SimulatedClient::patch(changes::ObjectKind, const std::string& name,
                                    const std::vector<kube::PatchOp>& ops) {
    TRY(begin_api_request());
    const auto pod_in = [](const kube::PatchOp& op) {
        return nlohmann::json::parse(op.value).at(std::string(kube::pod_name_label)).get<std::string>();
    };
    if (pod_in(ops.front()) != model.services.at(name).pod)
        return fail(Error{ErrorCode::conflict, "the selector has changed", "", "", reasons::patch_test});
    TRY(check_authority());
    check_lock_is_free();
    model.patch_service(name, pod_in(ops.back()));
    model.services.at(name).patched_at = SteadyClock::now();
    return end_api_change();
}

Result<void> SimulatedClient::annotate(const std::string& name, const std::map<std::string, std::string>& values) {
    TRY(begin_api_request());
    std::map<std::string, std::string>& annotations = model.services.at(name).annotations;
    for (const auto& [key, value] : values) annotations[key] = value;
    std::erase_if(annotations, [](const auto& entry) { return entry.second.empty(); });
    model.patch_service(name, std::string(model.services.at(name).pod));
    return end_api_change();
}

Result<void> SimulatedClient::delete_pod(const std::string& name, const std::string& uid, kube::Grace /*grace*/) {
    TRY(begin_api_request());
    const size_t node = node_at(name).value();
    if (uid != uid_of(model, node)) return fail(ErrorCode::conflict, "the pod has another UID");
    TRY(check_authority());
    check_lock_is_free();
    model.delete_pod(node);
    return end_api_change();
}

Result<std::vector<kube::EndpointSlice>> SimulatedClient::endpoints(const std::string& name) {
    TRY(begin_api_request());
    const std::string& selected = model.services.at(name).routed_pod();
    const size_t node = node_at(selected).value();
    std::vector<kube::EndpointSlice> slices(1);
    slices.front().endpoints.push_back({host_of(node), selected, !model.nodes.at(node).is_down()});
    return slices;
}

Result<void> SimulatedClient::await_endpoints(const std::string& name, const EndpointsPredicate& predicate,
                                              Deadline deadline) {
    for (;;) {
        TRY_ASSIGN(const auto slices, endpoints(name));
        if (predicate(slices)) return {};
        if (deadline.passed()) return no_answer();
        model.advance(Millis(1'000));
    }
}

}  // namespace redisctl::simulation
