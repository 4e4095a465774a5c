#include "harden/service_tasks.h"

#include "base/hint.h"
#include "base/json_parse.h"
#include "base/reasons.h"
#include "base/text.h"
#include "kube/changes.h"
#include "kube/own_objects.h"
#include "kube/request.h"
#include "model/data_position.h"
#include "model/data_ranking.h"
#include "model/hardening.h"
#include "model/isolation.h"
#include "model/routes.h"
#include "redis/keyspace.h"
#include "runner/task_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace redisctl::harden {

namespace {

constexpr Millis service_request_timeout{15'000};
constexpr const char* last_applied_annotation = "kubectl.kubernetes.io/last-applied-configuration";

// What one Service lacks.
struct ServiceChange {
    std::string ns, name;
    std::string resource_version;
    Json annotations;            // all of them, as they will be
    kube::Labels selector = {};  // empty: redisctl need not own it
    bool ends_isolation = false;
    std::vector<std::string> lines = {};

    void annotate(const char* key, const std::string& value, std::string line) {
        if (text_at(annotations, key) == value) return;
        annotations[key] = value;
        lines.push_back(std::move(line));
    }
};

// A client-side apply deletes the fields of its previous manifest that the next one lacks.
void forget_applied_selector(ServiceChange& change) {
    Json applied = parse_json(text_at(change.annotations, last_applied_annotation));
    if (!applied.is_object() || !applied.contains(Json::json_pointer("/spec/selector"))) return;
    applied["spec"].erase("selector");
    change.annotate(last_applied_annotation, applied.dump(), "remove the selector from the last applied configuration");
}

bool owns_selector(const Json& metadata) {
    return std::ranges::any_of(metadata.value("managedFields", Json::array()), [](const Json& entry) {
        return text_at(entry, "manager") == "redisctl" &&
               entry.contains(Json::json_pointer("/fieldsV1/f:spec/f:selector"));
    });
}

Error no_pod_to_select(const InstanceState& state, std::string_view why, const std::string& hint) {
    return {ErrorCode::refused, fmt::format("cannot choose the master of {}", state.full_name()),
            fmt::format("a master Service is missing or has no selector, and {}", why), hint, "NO_MASTER"};
}

// The pod that a Service without a selector should lead to. The other pods then replace their data with its own.
Result<std::string> pod_to_select(const InstanceState& state, const std::string& initial) {
    if (state.masters.claimed.size() > 1)
        return fail(no_pod_to_select(state, "several nodes are masters", Hint("heal")));
    const std::string when_started = "try again when all pods have started: " + Hint("pods");
    const NodeState* master = state.only_master();
    const auto is_its_replica = [&](const NodeState& node) {
        return master != nullptr && node.is_connected_replica() && node.view->replid == master->view->replid;
    };
    // A master with a connected replica is established, so a broken third pod need not prolong the outage.
    const bool is_established = std::ranges::any_of(state.nodes, is_its_replica);
    for (const NodeState& node : state.nodes) {
        const bool is_data_known = node.view && node.view->data && node.view->loading != true;
        if (is_data_known || is_established) continue;
        return fail(no_pod_to_select(state, fmt::format("the data of {} is unknown", node.name), when_started));
    }
    if (state.missing_pods > 0 && !is_established)
        return fail(no_pod_to_select(state, "a pod that has not started yet may have newer data", when_started));
    if (const NodeState* better = model::better_than_master(state))
        return fail(no_pod_to_select(state, better->name + " has newer data than the master", Hint("heal")));
    if (master != nullptr) return master->pod;

    const model::RankedNodes nodes = model::data_holders(state);
    const auto is_empty = [](const NodeState* node) { return redis::is_known_empty(*node->view); };
    if (!nodes.empty() && std::ranges::all_of(nodes, is_empty)) return initial;
    const model::DataRanking ranking = model::rank_data(state, nodes);
    if (ranking.confidence == model::Confidence::proven) return state.node(ranking.best.front())->pod;
    // The pod's hook compares the data again before it promotes it, and the others keep the files that it replaces.
    const auto has_waiting_hook = [](const NodeState* node) { return model::announced_position(*node).has_value(); };
    if (!nodes.empty() && std::ranges::all_of(nodes, has_waiting_hook)) return state.node(ranking.first_choice())->pod;
    // Anything else needs `heal`, which saves the other nodes' data first.
    return fail(no_pod_to_select(state, "the nodes have different data", Hint("heal")));
}

Result<kube::Labels> first_selector(const InstanceState& state, const Release& release) {
    const Workload& initial = release.workloads.front();
    kube::Labels selector = initial.selector;
    selector.erase("app.kubernetes.io/component");
    TRY_ASSIGN(selector[std::string(kube::pod_name_label)], pod_to_select(state, initial.name + "-0"));
    return selector;
}

Result<ServiceChange> plan_service(kube::Client& client, const InstanceState& state, const Release& release,
                                   const std::string& name) {
    const kube::Question question = kube::get_question(kube::resource::services, state.ns, name);
    TRY_ASSIGN(const std::string body, kube::ask(client, question, Deadline::after(service_request_timeout)));
    TRY_ASSIGN(const kube::Service service, kube::parse_service(body));
    const Json metadata = parse_json(body).value("metadata", Json::object());
    ServiceChange change{.ns = state.ns,
                         .name = name,
                         .resource_version = service.meta.resource_version,
                         .annotations = metadata.value("annotations", Json::object())};
    if (name_of(release.deployed_by) == "helm" && std::ranges::count(release.hook_services, name) > 0)
        change.annotate("helm.sh/resource-policy", "keep", "annotate helm.sh/resource-policy=keep");
    if (!service.publish_not_ready) change.lines.emplace_back("set publishNotReadyAddresses");
    change.ends_isolation = model::requires_admission(service);
    if (change.ends_isolation)
        change.lines.push_back(fmt::format("remove {} from the selector", model::admission_label));
    if (std::ranges::count(release.master_services, name) == 0) return change;

    const std::string form(name_of(release.deployed_by));
    change.annotate(model::prepared_annotation, form, fmt::format("annotate {}={}", model::prepared_annotation, form));
    if (release.deployed_by == DeployedBy::kubectl) forget_applied_selector(change);
    if (service.selector.empty()) {
        TRY_ASSIGN(change.selector, first_selector(state, release));
        change.lines.push_back("set the selector " + model::selector_text(change.selector));
    } else if (release.deployed_by == DeployedBy::kubectl && !owns_selector(metadata)) {
        change.selector = model::without_admission(service.selector);
        change.lines.emplace_back("become an owner of the selector, so that a server-side apply does not remove it");
    }
    return change;
}

// Only a server-side apply takes ownership of a field without changing it.
Result<void> own_selector(kube::Client& client, const ServiceChange& change, const std::string& resource_version) {
    const Json body{{"apiVersion", "v1"},
                    {"kind", "Service"},
                    {"metadata", {{"name", change.name}, {"resourceVersion", resource_version}}},
                    {"spec", {{"selector", change.selector}}}};
    kube::Question question =
        kube::write_question("patch", kube::resource::services, change.ns, change.name, body.dump());
    question.content_type = "application/apply-patch+yaml";
    TRY(kube::ask(client, std::move(question), Deadline::after(service_request_timeout)));
    return {};
}

Result<void> change_service(kube::Client& client, const ServiceChange& change, changes::TaskRun& run) {
    std::vector<kube::PatchOp> operations{
        {"test", "/metadata/resourceVersion", kube::json_text(change.resource_version)},
        {"add", "/metadata/annotations", change.annotations.dump()},
        {"add", "/spec/publishNotReadyAddresses", "true"}};
    if (change.ends_isolation)
        operations.push_back({"remove", kube::json_pointer({"spec", "selector", model::admission_label}), ""});
    const Result<kube::Meta> patched = kube::guarded_patch(client, kube::resource::services, change.ns, change.name,
                                                           operations, Deadline::after(service_request_timeout));
    if (patched || patched.error().reason == reasons::uncertain) run.mark_changed();
    TRY(patched);
    if (change.selector.empty()) return {};
    return own_selector(client, change, patched->resource_version);
}

// Argo CD never creates a Service that it skips, and Helm deletes one that was not prepared.
Result<Json> missing_service(const InstanceState& state, const Release& release, const std::string& name) {
    const bool is_master = std::ranges::count(release.master_services, name) > 0;
    kube::Labels labels = release.workloads.front().selector;
    Json spec{{"publishNotReadyAddresses", true}, {"selector", labels}};
    spec["ports"].push_back({{"name", release.chart == Chart::bitnami ? "tcp-redis" : "redis"},
                             {"port", parse_port(release.hook.setting("service_port")).value_or(0)},
                             {"targetPort", "redis"}});
    Json annotations{{"helm.sh/resource-policy", "keep"}};
    if (is_master) {
        TRY_ASSIGN(spec["selector"], first_selector(state, release));
        annotations[model::prepared_annotation] = name_of(release.deployed_by);
    } else {
        spec["clusterIP"] = "None";
    }
    labels.try_emplace("app.kubernetes.io/component", is_master ? "master" : "headless");
    return Json{{"apiVersion", "v1"},
                {"kind", "Service"},
                {"metadata", {{"name", name}, {"labels", labels}, {"annotations", annotations}}},
                {"spec", spec}};
}

Result<changes::Task> creation_task(kube::Client& client, const InstanceState& state, const Release& release,
                                    const std::string& name) {
    TRY_ASSIGN(const Json service, missing_service(state, release, name));
    const auto create = [&client, ns = state.ns, name, body = service.dump()](changes::TaskRun& run) -> Result<void> {
        const Result<std::string> created = kube::create_object(client, kube::resource::services, ns, name, body,
                                                                Deadline::after(service_request_timeout));
        if (created || created.error().reason == reasons::uncertain) run.mark_changed();
        TRY(created);
        const std::string path = kube::get_question(kube::resource::services, ns, name).path;
        client.shared_with_helm[path] = kube::access_to("patch", kube::resource::services, ns, name);
        return {};
    };
    const std::string selector = model::selector_text(service["spec"]["selector"].get<kube::Labels>());
    const std::string pods = service["spec"]["selector"].value(std::string(kube::pod_name_label), "all pods");
    return changes::Task{
        .id = "prepare-" + name,
        .why = fmt::format("Create the missing Service {}, of the type ClusterIP, for {}.", name, pods),
        .lines = {"set the selector " + selector},
        .run = create};
}

}  // namespace

Result<std::vector<changes::Task>> service_tasks(kube::Client& client, const InstanceState& state,
                                                 const Release& release) {
    std::vector<changes::Task> tasks;
    // Replicas and start hooks need the name of a pod that has restarted, before it is Ready.
    std::vector<std::string> names = release.hook_services;
    const std::string headless = release.hook.setting("headless");
    if (std::ranges::count(names, headless) == 0) names.push_back(headless);
    for (const std::string& name : names) {
        const Result<ServiceChange> planned = plan_service(client, state, release, name);
        const bool is_missing = !planned && planned.error().code == ErrorCode::not_found;
        if (is_missing && std::ranges::count(release.hook_services, name) > 0) {
            TRY_ASSIGN(changes::Task task, creation_task(client, state, release, name));
            tasks.push_back(std::move(task));
            continue;
        }
        TRY(planned);
        const ServiceChange& change = *planned;
        if (change.lines.empty()) continue;
        tasks.push_back(
            {.id = "prepare-" + name,
             .why = fmt::format("Prepare Service {} for the hardened values.", name),
             .lines = change.lines,
             .run = [&client, change](changes::TaskRun& run) { return change_service(client, change, run); }});
    }
    return tasks;
}

}  // namespace redisctl::harden
