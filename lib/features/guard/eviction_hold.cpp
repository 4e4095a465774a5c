#include "guard/eviction_hold.h"

#include "base/json_parse.h"
#include "base/text.h"
#include "kube/changes.h"
#include "kube/json_fields.h"
#include "kube/own_objects.h"
#include "kube/request.h"
#include "observe/guard_presence.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <map>
#include <utility>

namespace redisctl::guard {

namespace {

constexpr Millis budget_timeout{3'000};

nlohmann::json budget_spec(const std::set<std::string>& pods) {
    const nlohmann::json by_name{{"key", kube::pod_name_label}, {"operator", "In"}, {"values", pods}};
    return {{"minAvailable", pods.size()},
            {"unhealthyPodEvictionPolicy", "AlwaysAllow"},
            {"selector", {{"matchExpressions", nlohmann::json::array({by_name})}}}};
}

nlohmann::json budget_owners(const std::optional<kube::OwnerReference>& owner) {
    nlohmann::json owners = nlohmann::json::array();
    if (!owner) return owners;
    owners.push_back(
        {{"apiVersion", owner->api_version}, {"kind", owner->kind}, {"name", owner->name}, {"uid", owner->uid}});
    return owners;
}

nlohmann::json budget_object(const std::string& ns, const std::string& name, const nlohmann::json& spec,
                             const nlohmann::json& owners) {
    const std::string reason = fmt::format(
        "redisctl guard moves the Redis master off a drained node before its pod may be evicted. If a drain stays "
        "blocked, read the guard's log. If no guard is running (see Lease {0}), run redisctl evacuate, and then: "
        "kubectl delete pdb -n {1} {0}",
        name, ns);
    const nlohmann::json metadata{{"name", name},
                                  {"ownerReferences", owners},
                                  {"labels", {{"app.kubernetes.io/managed-by", "redisctl"}}},
                                  {"annotations", {{"kubernetes.io/description", reason}}}};
    return {{"apiVersion", "policy/v1"}, {"kind", "PodDisruptionBudget"}, {"metadata", metadata}, {"spec", spec}};
}

Result<nlohmann::json> read_budget(kube::Client& client, const std::string& ns, const std::string& name) {
    const kube::Question question = kube::get_question(kube::resource::disruption_budgets, ns, name);
    TRY_ASSIGN(const std::string text, kube::ask(client, question, Deadline::after(budget_timeout)));
    return parse_json<nlohmann::json>(text);
}

// `entries`: by pod, the time of its reservation, or null to remove it.
Result<void> patch_disrupted_pods(kube::Client& client, const std::string& ns, const std::string& budget,
                                  const nlohmann::json& entries) {
    const kube::Resource& budgets = kube::resource::disruption_budgets;
    const nlohmann::json patch{{"status", {{"disruptedPods", entries}}}};
    kube::Question question = kube::write_question("patch", budgets, ns, budget, kube::dumped(patch));
    question.path.insert(question.path.find('?'), "/status");
    question.access.resource += "/status";
    question.content_type = "application/merge-patch+json";
    const Result<std::string> patched = kube::ask(client, std::move(question), Deadline::after(budget_timeout));
    if (!patched && patched.error().code != ErrorCode::not_found) return fail(patched.error());
    return {};
}

}  // namespace

EvictionHold::EvictionHold(kube::Client& client, std::string ns, const std::string& instance, std::string owner_role)
    : client_(client),
      ns_(std::move(ns)),
      name_(observe::guard_budget_name(instance)),
      owner_role_(std::move(owner_role)) {}

Result<std::vector<kube::DisruptionBudget>> EvictionHold::read_other_budgets() {
    const auto listing = kube::list_disruption_budgets(client_, ns_);
    TRY_ASSIGN(auto budgets, kube::await(client_, *listing, Deadline::after(budget_timeout)));
    std::erase_if(budgets, [&](const kube::DisruptionBudget& budget) { return budget.meta.name == name_; });
    return budgets;
}

Result<void> EvictionHold::apply(const drain::Holds& holds, const std::optional<OwnPod>& own_pod) {
    // A second budget must go even if the reservation is forbidden.
    Result<void> reserved = write_reservations(holds);
    TRY(write_own_budget(holds.own, own_pod));
    return reserved;
}

Result<void> EvictionHold::write_reservations(const drain::Holds& holds) {
    std::map<std::string, nlohmann::json> entries;
    for (const auto& [budget, pods] : reserved_)
        for (const std::string& pod : pods) entries[budget][pod] = nullptr;
    for (const auto& [budget, pods] : holds.reserved) {
        for (const std::string& pod : pods) entries[budget][pod] = rfc3339_now();
        // A request that fails may still take effect.
        reserved_[budget].insert(pods.begin(), pods.end());
    }
    for (const auto& [budget, of_budget] : entries) TRY(patch_disrupted_pods(client_, ns_, budget, of_budget));
    reserved_ = holds.reserved;
    return {};
}

// Kubernetes deletes an object at once if its owner is in another namespace.
Result<void> EvictionHold::read_owner(const std::optional<OwnPod>& own_pod) {
    if (owner_role_.empty()) {
        if (own_pod && own_pod->ns == ns_) owner_ = own_pod->owner;
        return {};
    }
    const kube::Question question = kube::get_question(kube::resource::roles, ns_, owner_role_);
    TRY_ASSIGN(const std::string text, kube::ask(client_, question, Deadline::after(budget_timeout)));
    TRY_ASSIGN(const kube::Meta role, kube::parse_meta(text));
    owner_ = kube::OwnerReference{
        .kind = "Role", .name = role.name, .api_version = "rbac.authorization.k8s.io/v1", .uid = role.uid};
    return {};
}

Result<void> EvictionHold::write_own_budget(const std::set<std::string>& pods, const std::optional<OwnPod>& own_pod) {
    const kube::Resource& budgets = kube::resource::disruption_budgets;
    const Result<nlohmann::json> existing = read_budget(client_, ns_, name_);
    if (!existing && existing.error().code != ErrorCode::not_found) return fail(existing.error());
    const Deadline deadline = Deadline::after(budget_timeout);
    if (pods.empty() && !existing) return {};
    if (pods.empty()) return kube::delete_object(client_, budgets, ns_, name_, kube::meta_of(*existing).uid, deadline);

    // The budget may have been deleted with its owner, whose successor has another UID.
    if (!owner_ || !existing) TRY(read_owner(own_pod));
    const nlohmann::json spec = budget_spec(pods);
    const nlohmann::json owners = budget_owners(owner_);
    if (!existing) {
        TRY(kube::create_object(client_, budgets, ns_, name_, kube::dumped(budget_object(ns_, name_, spec, owners)),
                                deadline));
        return {};
    }
    const bool has_owners = kube::list_at(kube::member(*existing, "metadata"), "ownerReferences") == owners;
    if (has_owners && kube::member(*existing, "spec") == spec) return {};
    const std::vector<kube::PatchOp> operations{{"replace", "/spec", kube::dumped(spec)},
                                                {"add", "/metadata/ownerReferences", kube::dumped(owners)}};
    TRY(kube::guarded_patch(client_, budgets, ns_, name_, operations, deadline));
    return {};
}

}  // namespace redisctl::guard
