#include "harden/service_leftovers.h"

#include "base/json_parse.h"
#include "base/reasons.h"
#include "base/text.h"
#include "fleet/grouping.h"
#include "kube/changes.h"
#include "kube/request.h"
#include "model/hardening.h"
#include "rules/initial_master.h"
#include "runner/task_run.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace redisctl::harden {

namespace {

constexpr Millis service_cleanup_timeout{15'000};

// The annotations of harden.yaml. They reach a live Service only if the release was installed with that file. Helm then
// owns them, but never removes them, so their values are the only evidence.
constexpr std::array<std::pair<const char*, std::string_view>, 3> annotations_of_values{
    {{"helm.sh/hook", "pre-install"},
     {"argocd.argoproj.io/hook", "Skip"},
     {"kustomize.toolkit.fluxcd.io/ssa", "IfNotPresent"}}};

struct ServiceCleanup {
    std::vector<kube::PatchOp> operations;
    std::vector<std::string> lines;

    void add(kube::PatchOp operation, std::string line) {
        operations.push_back(std::move(operation));
        lines.push_back(std::move(line));
    }
    void remove_annotation(std::string_view key) {
        add({"remove", kube::json_pointer({"metadata", "annotations", key}), ""},
            "remove the annotation " + printable(key));
    }
};

bool has_annotation(const kube::Service& service, const char* key, std::string_view value) {
    const auto found = service.meta.annotations.find(key);
    return found != service.meta.annotations.end() && found->second == value;
}

// `harden --apply` also prepares the headless Service, but marks only those of the master.
bool was_prepared(const InstanceState& state, const kube::Service& service) {
    if (rules::has_prepared_mark(service)) return true;
    const auto is_governed = [&](const kube::Pod* pod) { return pod->subdomain == service.meta.name; };
    return std::ranges::any_of(state.pods, is_governed) && rules::is_prepared_for_hardening(state);
}

// Users set accepted-findings, and a migration needs its own annotations to switch back.
bool is_leftover_annotation(std::string_view key) {
    return key.starts_with("redisctl.io/") && key != "redisctl.io/accepted-findings" &&
           !key.starts_with("redisctl.io/migrated-");
}

// Whether redisctl's selector is in place of the user's, which then exists only in an annotation.
bool is_rerouted(const kube::Service& service) {
    const kube::Labels original = fleet::original_selector(service);
    return (!original.empty() && original != service.selector) ||
           service.meta.annotations.contains("redisctl.io/migrated-from");
}

void add_prepared_settings(const kube::Service& service, const Json& other_managers, ServiceCleanup& cleanup) {
    // `harden --apply` leaves a value that is already set, so the user's tool is still its owner.
    const auto is_users = [&](const std::string& field) {
        const Json::json_pointer pointer("/fieldsV1" + field);
        return std::ranges::any_of(other_managers, [&](const Json& entry) { return entry.contains(pointer); });
    };
    constexpr const char* policy = "helm.sh/resource-policy";
    if (has_annotation(service, policy, "keep") && !is_users("/f:metadata/f:annotations/f:helm.sh~1resource-policy"))
        cleanup.remove_annotation(policy);
    if (service.publish_not_ready && !is_users("/f:spec/f:publishNotReadyAddresses"))
        cleanup.add({"remove", "/spec/publishNotReadyAddresses", ""}, "unset publishNotReadyAddresses");
}

void add_annotations_of_values(const kube::Service& service, bool is_prepared, ServiceCleanup& cleanup) {
    const auto is_set = [&](const auto& entry) { return has_annotation(service, entry.first, entry.second); };
    // Older values had only Helm's annotation. Without that one, the others are the user's.
    const bool has_older_values = is_prepared && is_set(annotations_of_values.front());
    if (!has_older_values && !std::ranges::all_of(annotations_of_values, is_set)) return;
    for (const auto& entry : annotations_of_values)
        if (is_set(entry)) cleanup.remove_annotation(entry.first);
}

ServiceCleanup plan_cleanup(const InstanceState& state, const kube::Service& service, const Json& managers) {
    Json others = Json::array();
    for (const Json& entry : managers)
        if (text_at(entry, "manager") != "redisctl") others.push_back(entry);

    ServiceCleanup cleanup;
    for (const auto& [key, value] : service.meta.annotations) {
        const bool is_needed = key == fleet::original_selector_annotation && is_rerouted(service);
        if (is_leftover_annotation(key) && !is_needed) cleanup.remove_annotation(key);
    }
    const bool is_prepared = was_prepared(state, service);
    add_annotations_of_values(service, is_prepared, cleanup);
    if (is_prepared) add_prepared_settings(service, others, cleanup);
    // The API server ignores an empty list.
    if (others.size() < managers.size() && !others.empty() && !is_rerouted(service))
        cleanup.add({"replace", "/metadata/managedFields", others.dump()}, "remove redisctl from managedFields");
    return cleanup;
}

}  // namespace

Result<std::vector<changes::Task>> service_cleanup_tasks(kube::Client& client, const InstanceState& state) {
    // The marked Services come last, so that a second run still knows that the headless one was prepared.
    std::vector<kube::Service> services = state.services;
    std::ranges::stable_partition(services, std::not_fn(rules::has_prepared_mark));
    std::vector<changes::Task> tasks;
    for (const kube::Service& service : services) {
        const std::string& name = service.meta.name;
        const kube::Question question = kube::get_question(kube::resource::services, state.ns, name);
        TRY_ASSIGN(const std::string body, kube::ask(client, question, Deadline::after(service_cleanup_timeout)));
        const Json managers = parse_json(body).value(Json::json_pointer("/metadata/managedFields"), Json::array());
        ServiceCleanup cleanup = plan_cleanup(state, service, managers);
        if (cleanup.operations.empty()) continue;
        // The version is that of the checked state, so a report that has arrived since then is not deleted.
        cleanup.operations.insert(cleanup.operations.begin(), {"test", "/metadata/resourceVersion",
                                                               kube::json_text(service.meta.resource_version)});
        const auto patch = [&client, ns = state.ns, name,
                            operations = cleanup.operations](changes::TaskRun& run) -> Result<void> {
            const Result<kube::Meta> patched = kube::guarded_patch(
                client, kube::resource::services, ns, name, operations, Deadline::after(service_cleanup_timeout));
            if (patched || patched.error().reason == reasons::uncertain) run.mark_changed();
            TRY(patched);
            return {};
        };
        tasks.push_back({.id = "clean-" + name,
                         .why = fmt::format("Remove redisctl's settings from Service {}.", name),
                         .lines = std::move(cleanup.lines),
                         .run = patch});
    }
    return tasks;
}

}  // namespace redisctl::harden
