#include "upgrade/scale_target.h"

#include "base/text.h"
#include "checks/instance_checks.h"
#include "checks/verdicts.h"
#include "observe/operators.h"
#include "session/node_container.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace redisctl {

namespace {

std::vector<const kube::Pod*> scaled_pods(const InstanceState& state, Scaled what) {
    return what == Scaled::replicas ? pods_running(state, state.nodes) : pods_running(state, state.sentinels);
}

// By name.
std::map<std::string, kube::OwnerReference> workloads_running(const InstanceState& state, Scaled what) {
    std::map<std::string, kube::OwnerReference> workloads;
    for (const kube::Pod* pod : scaled_pods(state, what))
        if (const kube::OwnerReference workload = kube::workload_of(*pod); !workload.kind.empty())
            workloads.emplace(workload.name, workload);
    return workloads;
}

Error no_owner(const InstanceState& state, const std::string& why, std::string hint) {
    return {ErrorCode::refused, fmt::format("the pods of {} cannot be scaled", state.full_name()), why, std::move(hint),
            "NO_OWNER"};
}

// Up to version 1.2.4 it attaches no new server while there are fewer Sentinels than servers (redis-operator
// operator/redisfailover/service/check.go IsSentinelRunning).
void check_spotahome_sentinels(const InstanceState& state, const ScaleOptions& options, failover::Checks& out) {
    const bool is_servers = options.what == Scaled::replicas;
    const auto count = [](const auto& nodes) { return static_cast<int64_t>(nodes.size()); };
    const int64_t servers = is_servers ? options.count : count(state.nodes),
                  sentinels = is_servers ? count(state.sentinels) : options.count;
    failover::Verdicts(
        out, std::string(operator_check), {},
        "at least as many Sentinels as servers (otherwise the operator might not configure new servers as replicas)",
        "first: " + (is_servers ? Hint("scale sentinels", servers) : Hint("scale replicas", sentinels)))
        .good_if(sentinels >= servers, fmt::format("{} Sentinels, {} servers", sentinels, servers));
}

void check_operator(const InstanceState& state, const ScaleTarget& target, const ScaleOptions& options,
                    failover::Checks& out) {
    if (target.controller)
        failover::Verdicts(
            out, std::string(operator_check), {},
            "the workload must not be managed by an operator (the operator would revert the replica count)",
            "change the replica count in the owning resource: " + target.controller->edit())
            .block(target.controller->relation());
    else if (target.kind == "redisfailover" && !state.traits().operator_elects)
        check_spotahome_sentinels(state, options, out);
    else
        return;
    changes::Check& check = out.back();
    check.overridable = true;
    if (!changes::refuses(check) || std::ranges::find(options.overrides, operator_check) == options.overrides.end())
        return;
    check.verdict = changes::Verdict::warn;
    check.overridden = true;
}

Result<kube::OwnerReference> workload_to_scale(const InstanceState& state, Scaled what) {
    const bool servers = what == Scaled::replicas;
    if (state.traits().is_cluster())
        return fail(no_owner(state, "the instance is a Redis Cluster", "redis-cli --cluster add-node"));
    if (!servers && state.traits().operator_elects)
        return fail(no_owner(state, "the RedisFailover has no Sentinels",
                             "set spec.sentinel.enabled: true in it: " +
                                 Hint::kubectl("edit redisfailover", state.name, "-n", state.ns)));
    if (servers ? state.nodes.empty() : state.sentinels.empty())
        return fail(no_owner(state, servers ? "the instance has no pods" : "the instance has no Sentinels", {}));
    for (const kube::Pod* pod : scaled_pods(state, what))
        if (const std::optional<kube::Owner> owner = kube::custom_owner_of(*pod))
            return fail(no_owner(state, owner->relation(),
                                 "change the replica count in the owning resource: " + owner->edit()));
    std::map<std::string, kube::OwnerReference> workloads = workloads_running(state, what);
    // A chart's separate StatefulSet for the master keeps its single pod.
    if (workloads.size() > 1)
        for (const char* role : {"-master", "-primary"})
            std::erase_if(workloads, [&](const auto& workload) { return workload.first.ends_with(role); });
    kube::OwnerReference workload = workloads.empty() ? kube::OwnerReference{} : workloads.begin()->second;
    if (workload.kind != "StatefulSet" && (servers || workload.kind != "Deployment"))
        return fail(no_owner(state, "the pods do not belong to a StatefulSet", Hint("pods", "-o", "wide")));
    if (!servers && workloads_running(state, Scaled::replicas).contains(workload.name))
        return fail(
            no_owner(state, "the Sentinels run in the same pods as the Redis servers", Hint("scale replicas", "N")));
    if (workloads.size() == 1) return workload;
    return fail(no_owner(state, "the pods belong to several workloads",
                         Hint::kubectl("scale", lower(workload.kind), workload.name, "-n", state.ns, "--replicas=N")));
}

// Takes the number of pods from the workload, with whoever else sets it and what a lower one would delete.
Result<void> examine_workload(kube::Client& client, const std::string& ns, int64_t count, ScaleTarget& target) {
    const Result<kube::Workload> set = kube::read_workload(client, ns, target.workload);
    // Scaling a Deployment needs only the permission to patch it.
    if (!set && (set.error().code != ErrorCode::forbidden || target.kind != "deployment")) return fail(set.error());
    if (!set)
        target.notes.push_back("cannot check whether a controller will revert the replica count: " +
                               set.error().message);
    if (set) {
        target.count = set->replicas;
        target.first_ordinal = set->first_ordinal;
        const std::optional<kube::Owner>& owner = set->owner_of_replicas;
        if (owner && owner->resource.controller)
            target.controller = owner;
        else if (owner && !owner->is_gitops)
            target.notes.push_back(owner->note("revert the number of pods"));
        if (set->deletes_claims_when_scaled && count < target.count)
            target.notes.push_back(fmt::format(
                "the volumes of {} will be DELETED: persistentVolumeClaimRetentionPolicy.whenScaled is Delete",
                counted(target.count - count, "removed pod")));
    }
    const Result<std::vector<std::string>> autoscalers = kube::autoscalers_of(client, ns, target.workload);
    if (!autoscalers && autoscalers.error().code == ErrorCode::interrupted) return fail(autoscalers.error());
    if (!autoscalers)
        target.notes.push_back("cannot check whether an autoscaler will revert the replica count: " +
                               autoscalers.error().message);
    for (const std::string& name : autoscalers.value_or(std::vector<std::string>()))
        target.notes.push_back(
            fmt::format("HorizontalPodAutoscaler {} also sets the replica count, and may revert this change; adjust "
                        "the autoscaler's limits: {}",
                        name, Hint::kubectl("edit hpa", name, "-n", ns)));
    return {};
}

}  // namespace

int64_t ScaleTarget::count_of(const InstanceState& state, Scaled what) const {
    return std::ranges::count_if(scaled_pods(state, what), [&](const kube::Pod* pod) {
        const kube::OwnerReference its = kube::workload_of(*pod);
        return its.kind == workload.kind && its.name == workload.name;
    });
}

Result<ScaleTarget> find_scale_target(kube::Client& client, const InstanceState& state, const ScaleOptions& options) {
    const bool servers = options.what == Scaled::replicas;
    ScaleTarget target;
    TRY_ASSIGN(target.workload, workload_to_scale(state, options.what));
    target.count = target.count_of(state, options.what);
    if (const std::string failover = observe::failover_name(state); !failover.empty()) {
        target.resource = kube::resource::redis_failovers;
        target.kind = "redisfailover";
        target.object = failover;
        target.field = servers ? "redis.replicas" : "sentinel.replicas";
        target.path = servers ? "/spec/redis/replicas" : "/spec/sentinel/replicas";
        target.notes.push_back(fmt::format("also update the source manifest of RedisFailover {}", failover));
        return target;
    }
    target.kind = lower(target.workload.kind);
    target.resource = target.kind == "deployment" ? kube::resource::deployments : kube::resource::stateful_sets;
    target.object = target.workload.name;
    target.field = "replicas";
    target.path = "/spec/replicas";
    TRY(examine_workload(client, state.ns, options.count, target));
    if (const std::string_view value = state.traits().replicas_value; servers && !value.empty())
        target.notes.push_back(
            fmt::format("also set {} in the chart's values, or helm upgrade will revert this change", value));
    return target;
}

std::vector<changes::Check> scale_checks(const InstanceState& state, const ScaleTarget& target,
                                         const ScaleOptions& options) {
    failover::Checks out;
    const bool servers = options.what == Scaled::replicas;
    const int64_t others = std::ssize(state.nodes) - target.count_of(state, Scaled::replicas);
    failover::Verdicts(out, "master", state.masters.agreed, "one master that all nodes agree on", Hint("status"))
        .good_if(!state.masters.agreed.empty(), state.masters.agreed.empty() ? "unknown" : "known");
    failover::check_other_operations(state, out);
    if (state.kubernetes) failover::check_permissions(state.kubernetes->reviews, out);
    if (servers) {
        int64_t needed = 1;  // replicas
        for (const NodeState& node : state.nodes)
            needed = std::max(needed, node.number("min-replicas-to-write").value_or(0));
        const int64_t left = options.count + others - 1;
        failover::Verdicts(out, "replicas-left", {}, fmt::format("at least {}", needed),
                           Hint("scale replicas", needed + 1 - others))
            .good_if(left >= needed, std::to_string(left));
    }
    check_operator(state, target, options, out);
    const int64_t scaled_sentinels = target.count_of(state, Scaled::sentinels);
    if (scaled_sentinels == 0) return out;
    const int64_t sentinels_left = std::ssize(state.sentinels) - scaled_sentinels + options.count;
    int64_t quorum = 2;  // fewer than two Sentinels tolerate no failure
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master) quorum = std::max(quorum, sentinel.master->quorum.value_or(0));
    failover::Verdicts(out, "quorum", {},
                       fmt::format("more Sentinels than the quorum ({}), so that one Sentinel can fail", quorum),
                       sentinels_left > 2 ? "first: " + Hint("sentinel set", "quorum", sentinels_left / 2 + 1)
                                          : Hint(servers ? "scale replicas" : "scale sentinels", 3).text())
        .good_if(sentinels_left > quorum, fmt::format("{} Sentinels", sentinels_left));
    return out;
}

}  // namespace redisctl
