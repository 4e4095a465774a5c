#include "kube/ownership.h"

#include "base/hint.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/managed_by.h"
#include "kube/request.h"
#include "kube/resource.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <set>

namespace redisctl::kube {

namespace {

constexpr Millis workload_timeout{5'000};
constexpr Resource pod_autoscalers{"autoscaling", "v2", "horizontalpodautoscalers"};

// These write only when a person runs them. kube-controller-manager stands for an autoscaler, which is named
// separately.
bool is_foreign_manager(std::string_view name) {
    constexpr std::array<std::string_view, 5> known{"helm", "redisctl", "k9s", "before-first-apply",
                                                    "kube-controller-manager"};
    return !name.starts_with("kubectl") && std::ranges::find(known, name) == known.end();
}

bool may_have_owner(const Meta& meta) {
    return !meta.owners.empty() || gitops_owner(meta) || std::ranges::any_of(meta.field_managers, is_foreign_manager);
}

Owner referenced_owner(const OwnerReference& reference, std::string owned, const std::string& ns) {
    return {printable(reference.kind + " " + reference.name), std::move(owned), ns, reference};
}

// `field`: of the spec, as managedFields spells it.
std::optional<Owner> owner_of_field(const nlohmann::json& object, const std::string& owned, const char* field) {
    const Meta meta = meta_of(object);
    const auto controller = std::ranges::find_if(meta.owners, &OwnerReference::controller);
    if (!meta.owners.empty())
        return referenced_owner(controller == meta.owners.end() ? meta.owners.front() : *controller, owned, meta.ns);
    if (const std::string gitops = managed_by(meta); !gitops.empty()) return Owner{gitops, owned, meta.ns, {}, true};
    for (const nlohmann::json& entry : list_at(member(object, "metadata"), "managedFields"))
        if (member(member(entry, "fieldsV1"), "f:spec").contains(field) &&
            is_foreign_manager(text_at(entry, "manager")))
            return Owner{"field manager " + printable(text_at(entry, "manager")), owned, meta.ns};
    return std::nullopt;
}

}  // namespace

OwnerReference workload_of(const Pod& pod) {
    const auto found = std::ranges::find_if(pod.meta.owners, &OwnerReference::controller);
    if (found == pod.meta.owners.end()) return {};
    if (found->kind != "ReplicaSet") return *found;
    return {"Deployment", found->name.substr(0, found->name.rfind('-')), true, found->api_version};
}

bool is_built_in(const OwnerReference& reference) {
    // The group of a custom resource must contain a dot.
    return reference.api_version.find('.') == std::string::npos;
}

std::string Owner::relation() const {
    return fmt::format("{} {} {}", owned, resource.kind.empty() ? "is managed by" : "belongs to", name);
}

std::string Owner::edit() const {
    if (resource.kind.empty()) return fmt::format("change the source manifest of {}", owned);
    const std::string group =
        is_built_in(resource) ? "" : "." + resource.api_version.substr(0, resource.api_version.find('/'));
    return Hint::kubectl("edit", lower(resource.kind) + group, resource.name, "-n", ns);
}

std::string Owner::note(std::string_view effect) const {
    return fmt::format("{}, which may {}; to keep the change: {}", relation(), effect, edit());
}

std::optional<Owner> custom_owner_of(const Pod& pod) {
    const OwnerReference workload = workload_of(pod);
    if (is_built_in(workload)) return std::nullopt;
    return referenced_owner(workload, "pod " + pod.meta.name, pod.meta.ns);
}

Result<Workload> read_workload(Client& client, const std::string& ns, const OwnerReference& workload) {
    const Resource& kind = workload.kind == "Deployment" ? resource::deployments : resource::stateful_sets;
    TRY_ASSIGN(const std::string text,
               ask(client, get_question(kind, ns, workload.name), Deadline::after(workload_timeout)));
    TRY_ASSIGN(const nlohmann::json object, read_object(text, "", true));
    const nlohmann::json& spec = member(object, "spec");
    const std::string owned = workload.kind + " " + workload.name;
    return Workload{spec.contains("replicas") ? integer_at(spec, "replicas") : 1,
                    integer_at(member(spec, "ordinals"), "start"),
                    !list_at(spec, "volumeClaimTemplates").empty() &&
                        text_at(member(spec, "persistentVolumeClaimRetentionPolicy"), "whenScaled") == "Delete",
                    owner_of_field(object, owned, "f:replicas"), owner_of_field(object, owned, "f:template")};
}

std::vector<std::string> Ownership::notes(std::string_view effect) const {
    std::vector<std::string> sentences;
    sentences.reserve(owners.size() + 1);
    for (const Owner& owner : owners) sentences.push_back(owner.note(effect));
    if (unread)
        sentences.push_back(fmt::format("cannot check whether a controller will {}: {}", effect, unread->message));
    return sentences;
}

Ownership read_ownership(Client& client, const std::vector<const Pod*>& pods, const std::vector<StatefulSet>& known) {
    Ownership found;
    std::set<std::string> asked;
    for (const StatefulSet& set : known)
        if (!may_have_owner(set.meta)) asked.insert("StatefulSet/" + set.meta.name);
    for (const Pod* pod : pods) {
        const OwnerReference reference = workload_of(*pod);
        if (!asked.insert(reference.kind + "/" + reference.name).second) continue;
        std::optional<Owner> owner = custom_owner_of(*pod);
        if (!owner && (reference.kind == "StatefulSet" || reference.kind == "Deployment")) {
            const Result<Workload> workload = read_workload(client, pod->meta.ns, reference);
            if (workload)
                owner = workload->owner_of_template;
            else
                found.unread = workload.error();
        }
        if (owner && std::ranges::count(found.owners, owner->name, &Owner::name) == 0) found.owners.push_back(*owner);
    }
    return found;
}

Result<std::vector<std::string>> autoscalers_of(Client& client, const std::string& ns, const OwnerReference& workload) {
    TRY_ASSIGN(const std::string list,
               ask(client, list_question(pod_autoscalers, ns), Deadline::after(workload_timeout)));
    std::vector<std::string> names;
    TRY(read_list(list, "", [&](const nlohmann::json& item) {
        const nlohmann::json& target = member(member(item, "spec"), "scaleTargetRef");
        if (text_at(target, "kind") == workload.kind && text_at(target, "name") == workload.name)
            names.push_back(meta_of(item).name);
    }));
    return names;
}

}  // namespace redisctl::kube
