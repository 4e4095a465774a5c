#include "guard/eviction_hold.h"

#include "kube/changes.h"
#include "kube/json_fields.h"
#include "kube/own_objects.h"
#include "kube/request.h"
#include "observe/guard_presence.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::guard {

namespace {

constexpr Millis budget_timeout{3'000};

nlohmann::json budget_spec(const std::set<std::string>& pods) {
    const nlohmann::json by_name{{"key", kube::pod_name_label}, {"operator", "In"}, {"values", pods}};
    return {{"minAvailable", pods.size()}, {"selector", {{"matchExpressions", nlohmann::json::array({by_name})}}}};
}

nlohmann::json budget_object(const std::string& ns, const std::string& name, const std::set<std::string>& pods) {
    const std::string reason = fmt::format(
        "redisctl guard moves the Redis master off a drained node before its pod may be evicted. If a drain stays "
        "blocked, read the guard's log. If no guard is running (see Lease {0}), run redisctl evacuate, and then: "
        "kubectl delete pdb -n {1} {0}",
        name, ns);
    const nlohmann::json metadata{{"name", name},
                                  {"labels", {{"app.kubernetes.io/managed-by", "redisctl"}}},
                                  {"annotations", {{"kubernetes.io/description", reason}}}};
    return {{"apiVersion", "policy/v1"},
            {"kind", "PodDisruptionBudget"},
            {"metadata", metadata},
            {"spec", budget_spec(pods)}};
}

Result<nlohmann::json> read_budget(kube::Client& client, const std::string& ns, const std::string& name) {
    const kube::Question question = kube::get_question(kube::resource::disruption_budgets, ns, name);
    TRY_ASSIGN(const std::string text, kube::ask(client, question, Deadline::after(budget_timeout)));
    return nlohmann::json::parse(text, nullptr, false);
}

}  // namespace

EvictionHold::EvictionHold(kube::Client& client, std::string ns, const std::string& instance)
    : client_(client), ns_(std::move(ns)), name_(observe::guard_budget_name(instance)) {}

Result<void> EvictionHold::hold(const std::set<std::string>& pods) {
    const kube::Resource& budgets = kube::resource::disruption_budgets;
    const Result<nlohmann::json> existing = read_budget(client_, ns_, name_);
    const Deadline deadline = Deadline::after(budget_timeout);
    if (!existing) {
        if (existing.error().code != ErrorCode::not_found) return fail(existing.error());
        TRY(kube::create_object(client_, budgets, ns_, name_, kube::dumped(budget_object(ns_, name_, pods)), deadline));
    } else if (kube::member(*existing, "spec") != budget_spec(pods)) {
        const kube::PatchOp replace{"replace", "/spec", kube::dumped(budget_spec(pods))};
        TRY(kube::guarded_patch(client_, budgets, ns_, name_, {replace}, deadline));
    }
    pods_ = pods;
    return {};
}

Result<void> EvictionHold::release() {
    pods_.clear();
    const Result<nlohmann::json> existing = read_budget(client_, ns_, name_);
    if (!existing && existing.error().code == ErrorCode::not_found) return {};
    TRY(existing);
    return kube::delete_object(client_, kube::resource::disruption_budgets, ns_, name_, kube::meta_of(*existing).uid,
                               Deadline::after(budget_timeout));
}

}  // namespace redisctl::guard
