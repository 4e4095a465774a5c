#include "upgrade/scale_target.h"

#include "failover/pre_checks_parts.h"
#include "fleet/grouping.h"
#include "kube/managed_by.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "session/node_container.h"
#include "session/operators.h"
#include "topology/system_traits.h"
#include "upgrade/target.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace redisctl {

namespace {

using failover::Facts;

constexpr Millis owner_in{5'000};

// By StatefulSet or Deployment, how many pods of these nodes there are.
std::map<std::string, int64_t> owners_of(const Facts& facts, const std::vector<fleet::Node>& nodes) {
    std::map<std::string, int64_t> owners;
    for (const fleet::Node& node : nodes)
        if (const kube::Pod* pod = pod_of(facts.instance, node)) owners[fleet::workload(*pod)]++;
    return owners;
}

Error no_owner(const Facts& facts, const std::string& why, std::string hint) {
    return {ErrorCode::refused, fmt::format("the pods of {} cannot be scaled", facts.picture.full_name()), why,
            std::move(hint), "NO_OWNER"};
}

// Up to version 1.2.4 it attaches no new server while there are fewer Sentinels than servers (redis-operator
// operator/redisfailover/service/check.go IsSentinelRunning).
void check_operator(const Facts& facts, const ScaleOptions& options, failover::Checks& out) {
    if (!facts.picture.traits().has_operator()) return;
    const bool is_servers = options.what == Scaled::replicas;
    const auto count = [](const auto& nodes) { return static_cast<int64_t>(nodes.size()); };
    const int64_t servers = is_servers ? options.count : count(facts.instance.nodes),
                  sentinels = is_servers ? count(facts.instance.sentinels) : options.count;
    failover::Verdicts(out, std::string(operator_check), {},
                       "no fewer Sentinels than servers: else the operator may attach no new server",
                       "first: " + (is_servers ? Hint("scale sentinels", servers) : Hint("scale replicas", sentinels)))
        .good_if(sentinels >= servers, fmt::format("{} Sentinels, {} servers", sentinels, servers));
    changes::Check& check = out.back();
    check.overridable = true;
    if (!changes::refuses(check) || std::ranges::find(options.overrides, operator_check) == options.overrides.end())
        return;
    check.verdict = changes::Verdict::warn;
    check.overridden = true;
}

}  // namespace

Result<ScaleTarget> find_scale_target(kube::Client& client, const Facts& facts, Scaled what) {
    const bool servers = what == Scaled::replicas;
    if (facts.picture.traits().is_cluster())
        return fail(no_owner(facts, "it is a Redis Cluster", "redis-cli --cluster add-node"));
    const std::vector<fleet::Node>& nodes = servers ? facts.instance.nodes : facts.instance.sentinels;
    std::map<std::string, int64_t> owners = owners_of(facts, nodes);
    if (owners.empty()) return fail(no_owner(facts, servers ? "it has no pods" : "it has no Sentinels", {}));
    if (!servers && owners_of(facts, facts.instance.nodes).contains(owners.begin()->first))
        return fail(no_owner(facts, "its Sentinels run in the pods of the servers", Hint("scale replicas", "N")));
    // Where the chart's master has a StatefulSet of its own it stays one.
    if (owners.size() > 1)
        for (const char* role : {"-master", "-primary"})
            std::erase_if(owners, [&](const auto& owner) { return owner.first.ends_with(role); });
    if (owners.size() > 1)
        return fail(no_owner(
            facts, "its pods belong to several StatefulSets",
            Hint::kubectl("scale statefulset", owners.begin()->first, "-n", facts.instance.ns, "--replicas=N")));
    ScaleTarget target;
    target.pods = owners.begin()->first;
    target.count = owners.begin()->second;
    if (const std::string failover = failover_name(facts.instance); !failover.empty()) {
        target.resource = kube::resource::redis_failovers;
        target.kind = "redisfailover";
        target.object = failover;
        target.field = servers ? "redis.replicas" : "sentinel.replicas";
        target.path = servers ? "/spec/redis/replicas" : "/spec/sentinel/replicas";
        target.notes.push_back(fmt::format("change it also where RedisFailover {} is made from", failover));
        return target;
    }
    target.object = target.pods;
    target.field = "replicas";
    target.path = "/spec/replicas";
    target.resource = servers ? kube::resource::stateful_sets : kube::resource::deployments;
    target.kind = servers ? "statefulset" : "deployment";
    if (!servers) return target;
    const Deadline deadline = Deadline::after(owner_in);
    TRY_ASSIGN(
        const kube::StatefulSet set,
        kube::await(client, kube::read_stateful_set(client, facts.instance.ns, target.object, deadline), deadline));
    target.count = set.replicas;
    if (const std::string manager = kube::managed_by(set.meta); !manager.empty())
        target.notes.push_back(kube::put_back_note("StatefulSet " + target.object, manager, "replicas"));
    if (const std::string_view value = facts.picture.traits().replicas_value; !value.empty())
        target.notes.push_back(fmt::format("set {} in the chart's values too: helm upgrade would set it back", value));
    return target;
}

std::vector<changes::Check> scale_checks(const Facts& facts, const ScaleTarget& target, const ScaleOptions& options) {
    failover::Checks out;
    const bool servers = options.what == Scaled::replicas;
    const auto pods_of = [&](const std::vector<fleet::Node>& nodes) {
        return static_cast<int64_t>(std::ranges::count_if(
            nodes, [&](const fleet::Node& node) { return node.pod.starts_with(target.pods + "-"); }));
    };
    const int64_t others = static_cast<int64_t>(facts.instance.nodes.size()) - pods_of(facts.instance.nodes);
    failover::Verdicts(out, "master", facts.picture.master, "one master, known to all", Hint("status"))
        .good_if(!facts.picture.master.empty(), facts.picture.master.empty() ? "not clear" : "known");
    failover::check_other_operations(facts, out);
    if (facts.kubernetes) failover::check_permissions(facts.kubernetes->reviews, out);
    if (servers) {
        int64_t needed = 1;  // replicas
        for (const failover::NodeFacts& node : facts.nodes)
            needed = std::max(needed, failover::setting_count(node, "min-replicas-to-write").value_or(0));
        const int64_t left = options.count + others - 1;
        failover::Verdicts(out, "replicas-left", {}, fmt::format("at least {}", needed),
                           Hint("scale replicas", needed + 1 - others))
            .good_if(left >= needed, std::to_string(left));
    }
    check_operator(facts, options, out);
    const int64_t sentinels = static_cast<int64_t>(facts.instance.sentinels.size()),
                  sentinels_left = sentinels - pods_of(facts.instance.sentinels) + options.count;
    if (sentinels == 0 || pods_of(facts.instance.sentinels) == 0) return out;
    int64_t quorum = 2;  // of less than two none can be missing
    for (const topology::SentinelPicture& sentinel : facts.picture.sentinels)
        if (sentinel.master) quorum = std::max(quorum, sentinel.master->quorum.value_or(0));
    failover::Verdicts(out, "quorum", {}, fmt::format("more than the quorum, {}: one may fail", quorum),
                       sentinels_left > 2 ? "first: " + Hint("sentinel set", "quorum", sentinels_left / 2 + 1)
                                          : Hint(servers ? "scale replicas" : "scale sentinels", 3).text())
        .good_if(sentinels_left > quorum, fmt::format("{} Sentinels", sentinels_left));
    return out;
}

}  // namespace redisctl
