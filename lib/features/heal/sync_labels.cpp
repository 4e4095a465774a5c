#include "heal/sync_labels.h"

#include "changes/lock/lease_lock.h"
#include "changes/plan/steps.h"
#include "kube/access_review.h"
#include "model/role_labels.h"
#include "model/services.h"
#include "observe/roles.h"
#include "promotion/checks/pre_checks.h"
#include "promotion/checks/pre_checks_parts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::heal {

using namespace failover;

namespace {

using model::WrongLabel;

std::string shown_value(const std::string& value) {
    return value.empty() ? "absent" : value;
}

std::vector<kube::Access> label_access(const InstanceState& state, const std::vector<WrongLabel>& wrong) {
    namespace resource = kube::resource;
    const std::string lease = LeaseLock::lease_name(state.name);
    std::vector<kube::Access> needed = {kube::access_to("get", resource::leases, state.ns, lease),
                                        kube::access_to("create", resource::leases, state.ns, ""),
                                        kube::access_to("update", resource::leases, state.ns, lease)};
    std::set<std::string> pods;
    for (const WrongLabel& one : wrong) pods.insert(one.pod);
    for (const std::string& pod : pods)
        for (const char* verb : {"get", "patch"})
            needed.push_back(kube::access_to(verb, resource::pods, state.ns, pod));
    return needed;
}

Result<std::vector<Check>> label_checks(const InstanceState& state, const std::vector<kube::Review>& reviews,
                                        const std::vector<std::string>& overrides) {
    std::vector<Check> checks;
    const std::vector<std::string>& masters = state.masters.claimed;
    std::vector<std::string> silent;
    Verdicts(checks, "one-master", {}, "exactly one node reports itself as master",
             Hint(masters.size() > 1 ? "heal" : "failover"))
        .good_if(masters.size() == 1, join_or(masters, "none"));

    for (const NodeState& node : state.nodes)
        if (!node.view) silent.push_back(node.name);
    Verdicts(checks, "nodes-answer", {}, "all nodes must respond (an unresponsive node could be a second master)",
             Hint("ping"))
        .good_if(silent.empty(), silent.empty() ? "all" : fmt::format("not responding: {}", fmt::join(silent, ", ")));
    checks.back().overridable = true;

    if (masters.size() == 1) {
        check_sentinels_agree(state, masters.front(), checks);
        check_replicas_agree(state, masters.front(), checks);
    }
    check_permissions(reviews, checks);
    TRY(apply_overrides(checks, overrides, {"nodes-answer"}));
    return checks;
}

// One step for each label. Wrong master labels are removed first, because no master is safer than two.
Plan plan_label_sync(const InstanceState& state, std::vector<WrongLabel> wrong) {
    Plan plan = plan_about(state, "label sync");
    plan.loss_bound = 0;
    plan.expected_outage = "writes are not interrupted, because all nodes keep their roles";
    for (const NodeState& node : state.nodes) plan.addresses[node.name] = {node.address_text()};

    std::ranges::stable_partition(wrong, [](const WrongLabel& one) { return !one.is_master; });
    std::set<std::string> keys;
    for (const WrongLabel& one : wrong) {
        const auto node = std::ranges::find(state.nodes, one.node, &NodeState::name);
        Step& step = add_label_step(
            plan, fmt::format("label-{}-{}", one.key, one.pod),
            fmt::format("On {} ({}), change the label {} from {} to {}.", one.node,
                        one.is_master ? "master" : "replica", one.key, shown_value(one.from), shown_value(one.to)),
            {one.pod, one.key, one.from, one.to}, true);
        step.before = {RoleIs{one.node, one.is_master ? "master" : "replica"},
                       SameProcess{one.node, node->view->run_id}};
        step.achieved = fmt::format("pod {} has {}={}", one.pod, one.key, shown_value(one.to));
        keys.insert(one.key);
    }
    const NodeState* master = state.only_master();
    if (master == nullptr || master->pod.empty()) return plan;
    plan.master = master->name;
    std::set<std::string> services;
    for (const std::string& key : keys)
        for (const std::string& service : model::services_led_by(state, key)) services.insert(service);
    for (const std::string& service : services) add_endpoints(plan, service, master->pod, 0);
    if (!services.empty()) add_misrouted_clients(plan, model::replicas_behind_master_services(state));
    if (const std::string_view log = state.traits().labels_by; !log.empty())
        plan.notes.emplace_back("to find out why these labels were not set, see: " + std::string(log));
    return plan;
}

}  // namespace

Result<Ended> sync_labels(Context& context, const std::vector<std::string>& overrides, ChangeObserver& observer) {
    if (context.globals().without_kubernetes())
        return fail(ErrorCode::not_found, "plain hosts have no labels",
                    "labels exist only in Kubernetes, and --host and --sentinel bypass Kubernetes",
                    Hint("label sync", "-n", "NAMESPACE"));
    Change change(context, "label sync", observer);
    TRY_ASSIGN(const Observation seen, observe::roles_of_one(context));
    const InstanceState& state = seen.state();
    // The correct value of a label depends on whether a Service selects by it.
    if (seen.found.services_error) return fail(*seen.found.services_error);
    const std::vector<WrongLabel> wrong = model::wrong_labels(state);
    change.examined(state);
    const auto answered = [](const NodeState& node) { return node.view.has_value(); };
    if (wrong.empty() && std::ranges::all_of(state.nodes, answered)) return change.nothing_to_do();
    Plan plan = plan_label_sync(state, wrong);
    TRY_ASSIGN(const auto reviews,
               kube::review_access(*context.client(), label_access(state, wrong), Deadline::after(Millis(5'000))));
    TRY_ASSIGN(plan.checks, label_checks(state, reviews, overrides));
    if (wrong.empty() && std::ranges::none_of(plan.checks, refuses)) return change.nothing_to_do();
    return change.run(std::move(plan), {});
}

}  // namespace redisctl::heal
