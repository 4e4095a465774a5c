#include "changes/executor/live_instance_client.h"

#include "base/reasons.h"
#include "kube/changes.h"
#include "kube/endpoints_watch.h"
#include "kube/json_fields.h"
#include "kube/reads.h"
#include "kube/request.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl::changes {

namespace {

constexpr Millis api_request_timeout{10'000};
// TCP, TLS, a port-forward's handshake, CLIENT ID and the request itself.
constexpr int round_trips_to_reconnect = 6;
// Nearer than this, asking again costs too little to share a reading.
constexpr Millis distant_round_trip{20};

}  // namespace

std::unexpected<Error> LiveInstanceClient::no_kubernetes() {
    return fail(ErrorCode::internal, "this target does not use Kubernetes");
}

Result<const fleet::Node*> LiveInstanceClient::find(const std::string& name) const {
    TRY(fleet_.check_authority());
    if (const ProcessState* process = instance_.process(name)) return process;
    return fail(ErrorCode::not_found, fmt::format("node {} no longer exists", name));
}

Answer LiveInstanceClient::ask_through(const net::HostPort& address, const Ask& ask, Deadline deadline) {
    TRY_ASSIGN(const fleet::Node* node, find(ask.node));
    fleet::Node redirected = *node;
    redirected.address = address;
    const fleet::Call call{.node = &redirected, .requests = ask.requests, .alone = true};
    return std::move(fleet_.exec(std::span(&call, 1), deadline).front().replies);
}

std::vector<Answer> LiveInstanceClient::ask(std::span<const Ask> asks, Deadline deadline) {
    std::vector<fleet::Call> calls;
    Micros round_trip{};
    std::vector<Answer> answers;
    for (const Ask& ask : asks) {
        // A stored plan may name a node that no longer exists.
        const Result<const fleet::Node*> node = find(ask.node);
        answers.push_back(node ? Answer() : fail(node.error()));
        if (!node) continue;
        calls.push_back({*node, ask.requests});
        round_trip = std::max(round_trip, fleet_.round_trip(**node));
    }
    if (!deadline.is_never())
        deadline = Deadline(std::max(deadline.at(), SteadyClock::now()) + round_trips_to_reconnect * round_trip);
    std::vector<fleet::Outcome> outcomes = fleet_.exec(calls, deadline);
    size_t next = 0;
    for (Answer& answer : answers)
        if (answer) answer = std::move(outcomes[next++].replies);
    return answers;
}

// One round trip to read, and one more: separate requests would leave the earlier answers at least as old.
Micros LiveInstanceClient::reading_lifetime() const {
    Micros nearest = Micros::max();
    for (const NodeState& node : instance_.nodes)
        if (const Micros round_trip = fleet_.round_trip(node); round_trip > Micros(0))
            nearest = std::min(nearest, round_trip);
    if (nearest == Micros::max() || nearest < distant_round_trip) return Micros(0);
    return 2 * nearest;
}

std::optional<JointReading> LiveInstanceClient::read_jointly(const JointRequest& request, Deadline deadline) {
    const bool reads_objects = !request.services.empty() || !request.pods.empty() || !request.endpoints.empty();
    if (reads_objects && !client_) return std::nullopt;
    if (lock_) lock_->renew_early();

    const std::string& ns = instance_.ns;
    const Deadline end(deadline.at() + 2 * reading_lifetime());  // a request may need a new connection
    std::map<std::string, kube::Reading<kube::Service>> services;
    std::map<std::string, kube::Reading<kube::Pod>> pods;
    std::map<std::string, kube::Reading<kube::Page<kube::EndpointSlice>>> slices;
    for (const std::string& name : request.services)
        services.emplace(name, kube::read_service(*client_, ns, name, end));
    for (const std::string& name : request.pods) pods.emplace(name, kube::read_pod(*client_, ns, name, end));
    for (const std::string& name : request.endpoints)
        slices.emplace(name, kube::read_endpoint_slices_of(*client_, ns, name, end));

    JointReading reading;
    std::vector<Answer> answers = ask(request.asks, deadline);
    const auto collect = [&]() -> Result<void> {
        for (size_t i = 0; i < answers.size(); i++) {
            TRY_ASSIGN(reading.replies[request.asks[i].node], std::move(answers[i]));
        }
        for (auto& [name, pending] : services) {
            TRY_ASSIGN(reading.services[name], kube::await(*client_, pending, end));
            read_versions_[{ObjectKind::service, name}] = reading.services[name].meta.resource_version;
        }
        for (auto& [name, pending] : pods) {
            TRY_ASSIGN(reading.pods[name], kube::await(*client_, pending, end));
            read_versions_[{ObjectKind::pod, name}] = reading.pods[name].meta.resource_version;
        }
        for (auto& [name, pending] : slices) {
            TRY_ASSIGN(auto page, kube::await(*client_, pending, end));
            reading.endpoints[name] = std::move(page.items);
        }
        return {};
    };
    if (!collect()) return std::nullopt;
    return reading;
}

std::vector<std::string> LiveInstanceClient::nodes_with_abandoned_changes() const {
    std::vector<std::string> names;
    for (const ProcessState* process : instance_.processes())
        if (fleet_.has_abandoned_change(*process)) names.push_back(process->name);
    for (const auto& [kind, name] : abandoned_patches_)
        names.push_back((kind == ObjectKind::service ? "Service " : "pod ") + name);
    return names;
}

Result<fleet::HistoryPart> LiveInstanceClient::history(const std::string& name, const fleet::HistoryRange& range,
                                                       Deadline deadline) {
    TRY_ASSIGN(const fleet::Node* node, find(name));
    return fleet_.read_history(*node, range, deadline);
}

Result<std::string> LiveInstanceClient::save_all(const std::string& name, const std::string& directory,
                                                 const std::string& passphrase_file) {
    TRY_ASSIGN(const fleet::Node* node, find(name));
    if (!save_) return fail(ErrorCode::internal, "this command cannot save the data");
    return save_(*node, directory, passphrase_file);
}

Result<std::optional<redis::Login>> LiveInstanceClient::login(const std::string& name) {
    TRY_ASSIGN(const fleet::Node* node, find(name));
    return fleet_.login(*node, Deadline::after(api_request_timeout));
}

Result<void> LiveInstanceClient::pause(Millis duration) {
    return loop_.pause(Deadline::after(duration));
}

Result<void> LiveInstanceClient::check_lock() {
    return lock_ ? lock_->check() : Result<void>{};
}

Result<kube::Service> LiveInstanceClient::service(const std::string& name) {
    if (!client_) return no_kubernetes();
    const Deadline deadline = Deadline::after(api_request_timeout);
    return kube::await(*client_, kube::read_service(*client_, instance_.ns, name, deadline), deadline);
}

Result<kube::Pod> LiveInstanceClient::pod(const std::string& name) {
    if (!client_) return no_kubernetes();
    const Deadline deadline = Deadline::after(api_request_timeout);
    return kube::await(*client_, kube::read_pod(*client_, instance_.ns, name, deadline), deadline);
}

Result<std::string> LiveInstanceClient::resource_version(ObjectKind kind, const std::string& name) {
    // If it is outdated, the patch fails its test and asks again.
    if (auto known = read_versions_.extract({kind, name})) return std::move(known.mapped());
    const auto version = [](const auto& found) { return found.meta.resource_version; };
    return kind == ObjectKind::pod ? pod(name).transform(version) : service(name).transform(version);
}

// Any write changes the resourceVersion, which the abandoned patch tests.
Result<void> LiveInstanceClient::invalidate_abandoned_patch(ObjectKind kind, const std::string& name) {
    constexpr const char* marker = "redisctl.io/abandoned-patch";
    if (!abandoned_patches_.contains({kind, name})) return {};
    for (const bool add : {true, false}) {
        if (kind == ObjectKind::service) {
            TRY(annotate(name, {{marker, add ? "true" : ""}}));
            continue;
        }
        const kube::PatchOp op{add ? "add" : "remove", kube::json_pointer({"metadata", "labels", marker}),
                               add ? kube::json_text("true") : ""};
        TRY(kube::guarded_patch(*client_, kube::resource::pods, instance_.ns, name, {op},
                                Deadline::after(api_request_timeout)));
    }
    abandoned_patches_.erase({kind, name});
    return {};
}

// A patch that a proxy delivers after its undo would pass its own tests again, so it also tests the resourceVersion.
Result<void> LiveInstanceClient::patch(ObjectKind kind, const std::string& name,
                                       const std::vector<kube::PatchOp>& ops) {
    TRY(fleet_.check_authority());
    constexpr int most_attempts = 5;
    if (!client_) return no_kubernetes();
    TRY(invalidate_abandoned_patch(kind, name));
    const kube::Resource& resource = kind == ObjectKind::service ? kube::resource::services : kube::resource::pods;
    TRY_ASSIGN(std::string version, resource_version(kind, name));
    for (int attempt = 1;; attempt++) {
        std::vector<kube::PatchOp> guarded = ops;
        guarded.insert(guarded.begin(), {"test", "/metadata/resourceVersion", kube::json_text(version)});
        auto patched =
            kube::guarded_patch(*client_, resource, instance_.ns, name, guarded, Deadline::after(api_request_timeout));
        if (patched) return {};
        Error& error = patched.error();
        if (error.reason == reasons::uncertain) abandoned_patches_.emplace(kind, name);
        if (error.reason != reasons::patch_test || attempt == most_attempts) return fail(std::move(error));
        // The kubelet's status updates change the version too.
        const Result<std::string> current = resource_version(kind, name);
        if (!current || *current == version) return fail(std::move(error));
        version = *current;
    }
}

Result<void> LiveInstanceClient::annotate(const std::string& name, const std::map<std::string, std::string>& values) {
    TRY(fleet_.check_authority());
    if (!client_) return no_kubernetes();
    // A merge patch needs no read: it creates the map if there is none, and null removes a key if it exists.
    nlohmann::json patch = nlohmann::json::object();
    for (const auto& [key, value] : values)
        patch["metadata"]["annotations"][key] = value.empty() ? nlohmann::json() : nlohmann::json(value);
    kube::Question question =
        kube::write_question("patch", kube::resource::services, instance_.ns, name, kube::dumped(patch));
    question.content_type = "application/merge-patch+json";
    TRY(kube::ask(*client_, std::move(question), Deadline::after(api_request_timeout)));
    return {};
}

Result<std::vector<kube::EndpointSlice>> LiveInstanceClient::endpoints(const std::string& name) {
    if (!client_) return no_kubernetes();
    const Deadline deadline = Deadline::after(api_request_timeout);
    TRY_ASSIGN(auto page,
               kube::await(*client_, kube::read_endpoint_slices_of(*client_, instance_.ns, name, deadline), deadline));
    return std::move(page.items);
}

Result<void> LiveInstanceClient::await_endpoints(
    const std::string& name, const std::function<bool(const std::vector<kube::EndpointSlice>&)>& predicate,
    Deadline deadline) {
    if (!client_) return no_kubernetes();
    return kube::await_endpoints(*client_, instance_.ns, name, predicate, deadline);
}

Result<void> LiveInstanceClient::delete_pod(const std::string& name, const std::string& uid, kube::Grace grace) {
    TRY(fleet_.check_authority());
    if (!client_) return no_kubernetes();
    return kube::delete_pod(*client_, instance_.ns, name, uid, Deadline::after(api_request_timeout), grace);
}

Result<kube::ConfigMapTexts> LiveInstanceClient::config_map(const std::string& name) {
    if (!client_) return no_kubernetes();
    const Deadline deadline = Deadline::after(api_request_timeout);
    return kube::await(*client_, kube::read_config_map(*client_, instance_.ns, name, deadline), deadline);
}

Result<void> LiveInstanceClient::patch_config_map(const std::string& name, const std::vector<kube::PatchOp>& ops) {
    TRY(fleet_.check_authority());
    if (!client_) return no_kubernetes();
    TRY(kube::guarded_patch(*client_, kube::resource::config_maps, instance_.ns, name, ops,
                            Deadline::after(api_request_timeout)));
    return {};
}

Result<void> LiveInstanceClient::merge_patch(const MergePatch& patch) {
    TRY(fleet_.check_authority());
    const Result<const fleet::Node*> node = find(patch.node);
    kube::Client* client = node ? fleet_.client_of(**node) : client_;
    if (!client) return no_kubernetes();
    const kube::Resource resource{patch.group, patch.version, patch.plural};
    kube::Question question;
    question.access = kube::access_to("patch", resource, patch.ns, patch.name);
    question.path = kube::path_of(resource, patch.ns, patch.name) + "?fieldManager=redisctl";
    question.method = "PATCH";
    question.body = patch.json;
    question.content_type = "application/merge-patch+json";
    question.only_reads = false;
    TRY(kube::ask(*client, std::move(question), Deadline::after(api_request_timeout)));
    return {};
}

}  // namespace redisctl::changes
