#include "upgrade/target.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "fleet/grouping.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "kube/revision.h"
#include "model/system.h"
#include "runner/gitops_watch.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

namespace redisctl {

namespace {

constexpr Millis target_round{5'000}, one_request{10'000};

// An operator replaces pods and assigns roles by itself, so redisctl must not do it at the same time.
Error operated_by(const kube::Owner& owner, bool keeps_image) {
    const std::string with_image = "change the image in the owning resource: " + owner.edit();
    const std::string edit =
        keeps_image ? "to make the operator restart the pods, change a pod annotation: " + owner.edit() : with_image;
    const std::string risk =
        "\nthe operator may delete the master's pod without a failover, which LOSES WRITES: stop the writers first, "
        "and afterwards check for a master: " +
        Hint("status");
    return {ErrorCode::refused, owner.relation(),
            keeps_image ? "the operator replaces the pods itself, and could undo the failover"
                        : "the operator replaces the pods itself, and would restore the previous image",
            edit + risk, "OPERATOR"};
}

// Saremox/redis-operator docs/logic-operator-managed.md
Error rolled_out_by_operator(Error refusal, bool keeps_image) {
    const char* field = keeps_image ? "an entry of spec.redis.podAnnotations" : "spec.redis.image";
    refusal.hint = fmt::format(
        "change {} in the RedisFailover, and the operator replaces the pods; before version 4.2 it deletes the "
        "master's pod without a handover, which can lose writes\n{}",
        field, refusal.hint);
    return refusal;
}

// The container that listens on the node's port.
Result<std::string> redis_container_of(const kube::Rollout& rollout, const std::string& wanted, uint16_t port) {
    std::vector<std::string> names, fit;
    for (const kube::Container& one : rollout.containers) {
        names.push_back(one.name);
        if (std::ranges::count(one.ports, port, &kube::ContainerPort::port) > 0) fit.push_back(one.name);
    }
    if (!wanted.empty()) {
        if (rollout.find(wanted) != nullptr) return wanted;
        return fail(ErrorCode::not_found,
                    fmt::format("StatefulSet {} has no container {}", rollout.set.meta.name, wanted),
                    fmt::format("its containers are: {}", fmt::join(names, ", ")));
    }
    if (names.size() == 1) return names.front();
    if (fit.size() == 1) return fit.front();
    return fail({ErrorCode::refused,
                 fmt::format("cannot determine which container of StatefulSet {} runs Redis", rollout.set.meta.name),
                 fmt::format("its containers are: {}", fmt::join(names, ", ")), Hint::again("--container", "NAME"),
                 "WHICH_CONTAINER"});
}

// Restores the image and the strategy of the first `count` sets.
Result<void> restore_sets(kube::Client& client, std::vector<UpgradedSet>& sets, size_t count,
                          const std::vector<std::string>& images_before) {
    const interrupt::Patience until_second_signal(2);
    TRY(read_again(client, sets));
    for (size_t i = 0; i < count; i++) {
        const kube::PreviousSet& before = sets[i].previous;
        TRY(kube::release_rollout(client, sets[i].rollout, before.container, images_before[i], before.strategy,
                                  Deadline::after(one_request)));
    }
    return {};
}

}  // namespace

const kube::Pod* pod_of(const InstanceState& state, const std::string& node) {
    const auto named = std::ranges::find(state.nodes, node, &fleet::Node::name);
    return named == state.nodes.end() ? nullptr : kube::pod_named(state.pods, named->pod);
}

std::string set_of(const kube::Pod& pod) {
    const kube::OwnerReference workload = kube::workload_of(pod);
    return workload.kind == "StatefulSet" ? workload.name : std::string();
}

bool is_redis_failover(const kube::Owner& owner) {
    return owner.resource.kind == "RedisFailover" && owner.resource.api_version.starts_with("databases.spotahome.com/");
}

Result<std::vector<UpgradedSet>> find_sets(kube::Client& client, const InstanceState& state,
                                           const std::string& container, bool keeps_image) {
    if (state.traits().is_cluster())
        return fail(
            {ErrorCode::refused, fmt::format("{} is a Redis Cluster", state.full_name()),
             "a Redis Cluster has several masters, but this command supports only one master and its replicas",
             "replace its pods one by one; before you replace a master, run CLUSTER FAILOVER on one of its replicas",
             "CLUSTER_MODE"});
    if (std::optional<Error> why = model::operator_owns_roles(state))
        return fail(rolled_out_by_operator(std::move(*why), keeps_image));
    std::map<std::string, const fleet::Node*> names;
    for (const NodeState& node : state.nodes) {
        const kube::Pod* pod = pod_of(state, node.name);
        if (const auto owner = pod ? kube::custom_owner_of(*pod) : std::nullopt)
            return fail(operated_by(*owner, keeps_image));
        const std::string set = pod == nullptr ? std::string() : set_of(*pod);
        if (set.empty() && state.nodes.size() == 1) continue;
        if (set.empty())
            return fail({ErrorCode::refused, fmt::format("pod {} does not belong to a StatefulSet", node.pod),
                         "a new pod would have a different name and address, so the other nodes would not find it",
                         Hint("pods", "-o", "wide"), "NO_STATEFULSET"});
        names.emplace(set, &node);
    }
    if (state.nodes.size() < 2) {
        std::string workload = "statefulset/" + (names.empty() ? "NAME" : names.begin()->first);
        if (names.empty() && !state.nodes.empty() && !state.pods.empty())
            workload = "deployment/" + fleet::workload(*state.pods.front());
        const Hint::Words set{workload, "-n", state.ns};
        return fail(
            {ErrorCode::refused, fmt::format("{} has no replica", state.full_name()),
             "the instance has only one server, which would be down while its pod is replaced",
             fmt::format("make a backup with {}; then, when downtime is acceptable: {}, or {}", Hint("backup rdb"),
                         Hint::kubectl("rollout restart", set), Hint::kubectl("set image", set, "CONTAINER=IMAGE")),
             "NO_REPLICA"});
    }
    std::vector<UpgradedSet> sets;
    for (const auto& [name, node] : names) {
        UpgradedSet set;
        TRY_ASSIGN(set.rollout,
                   kube::read_now(client, Deadline::after(target_round), kube::read_rollout, state.ns, name));
        TRY_ASSIGN(const kube::Workload workload, kube::read_workload(client, state.ns, {"StatefulSet", name}));
        set.owner = workload.owner_of_template;
        if (set.owner && set.owner->resource.controller) {
            // In bootstrap mode, no pod is the master. The RedisFailover's image is that of the container "redis".
            const bool is_supported = is_redis_failover(*set.owner) && !state.traits().master_outside &&
                                      (keeps_image || container.empty() || container == "redis");
            if (!is_supported) return fail(operated_by(*set.owner, keeps_image));
        }
        if (!set.rollout.note.empty()) {
            TRY_ASSIGN(set.previous, kube::read_note(name, set.rollout.note));
            set.begun = true;
        }
        TRY_ASSIGN(set.container,
                   redis_container_of(set.rollout, set.begun && container.empty() ? set.previous.container : container,
                                      node->address.port));
        if (!set.begun) {
            set.previous = {{}, name, set.container, set.rollout.find(set.container)->image, set.rollout.strategy,
                            {}, {}};
            for (const NodeState& one : state.nodes) {
                const kube::Pod* pod = pod_of(state, one.name);
                if (!one.view || pod == nullptr || set_of(*pod) != name) continue;
                set.previous.server = one.view->server;
                set.previous.version = one.view->version;
            }
        } else if (set.container != set.previous.container) {
            return fail({ErrorCode::refused,
                         fmt::format("an upgrade of container {} of StatefulSet {} is not finished",
                                     set.previous.container, name),
                         "finish it or roll it back first", Hint("upgrade rollback"), "UNFINISHED"});
        }
        sets.push_back(std::move(set));
    }
    return sets;
}

Result<void> read_again(kube::Client& client, std::vector<UpgradedSet>& sets) {
    const Deadline deadline = Deadline::after(target_round);
    std::vector<kube::Reading<kube::Rollout>> readings;
    readings.reserve(sets.size());
    for (const UpgradedSet& set : sets)
        readings.push_back(kube::read_rollout(client, set.rollout.set.meta.ns, set.rollout.set.meta.name, deadline));
    for (size_t i = 0; i < sets.size(); i++) {
        TRY_ASSIGN(sets[i].rollout, kube::await(client, readings[i], deadline));
    }
    return {};
}

bool is_upgraded(const std::vector<UpgradedSet>& sets, const kube::Pod& pod) {
    const std::string name = set_of(pod);
    const std::string revision = kube::revision_of(pod);
    for (const UpgradedSet& set : sets) {
        if (set.rollout.set.meta.name != name) continue;
        const kube::Container* container = set.rollout.find(set.container);
        // Compare revisions as the controller does, because a webhook may have rewritten the pod's image.
        return set.rollout.seen() && container != nullptr && container->image == set.image && !revision.empty() &&
               revision == set.rollout.set.update_revision;
    }
    return true;
}

std::string image_of(const std::vector<UpgradedSet>& sets, const kube::Pod& pod) {
    const std::string name = set_of(pod);
    for (const UpgradedSet& set : sets)
        if (set.rollout.set.meta.name == name)
            for (const kube::Container& one : pod.containers)
                if (one.name == set.container) return one.image;
    return {};
}

Result<void> hold_sets(kube::Client& client, std::vector<UpgradedSet>& sets, bool& held) {
    std::vector<std::string> images_before;
    images_before.reserve(sets.size());
    for (const UpgradedSet& set : sets) images_before.push_back(set.rollout.find(set.container)->image);
    for (size_t i = 0; i < sets.size(); i++) {
        const UpgradedSet& set = sets[i];
        const auto done = kube::hold_rollout(client, set.rollout, set.container, set.image, note_of(set.previous),
                                             Deadline::after(one_request));
        if (done) {
            held = true;
            continue;
        }
        Error error = done.error();
        if (error.reason == reasons::uncertain) held = true;
        if (i > 0 && std::ranges::none_of(sets, &UpgradedSet::begun)) {
            if (const Result<void> back = restore_sets(client, sets, i, images_before); back)
                held = error.reason == reasons::uncertain;
            else
                error.cause += fmt::format("; the rollback also failed: {}", back.error().message);
        }
        return fail(std::move(error));
    }
    // An admission webhook may have pinned the digest, or named another registry: what stands there now is the image.
    TRY(read_again(client, sets));
    for (UpgradedSet& set : sets)
        if (const kube::Container* container = set.rollout.find(set.container)) set.image = container->image;
    return {};
}

std::vector<kube::ObjectField> fields_of_hold(const std::vector<UpgradedSet>& sets, bool is_operated) {
    const Hint restart("restart", "--outdated");
    std::vector<kube::ObjectField> fields;
    for (const UpgradedSet& set : sets) {
        const std::string& name = set.rollout.set.meta.name;
        const kube::Container* container = set.rollout.find(set.container);
        const bool changes_image = container->image != set.image;
        if (is_operated && changes_image && set.owner)
            fields.push_back({kube::resource::redis_failovers, "RedisFailover", set.owner->resource.name,
                              "/spec/redis/image", "the image", "commit the image, and then at once run: " + restart});
        if (is_operated) continue;
        const std::string remedy = fmt::format(
            "set the update strategy OnDelete in the values; if the chart has no such value, run: {}\n"
            "then commit the image, and run: {}",
            Hint::kubectl("patch statefulset", name, "-n", set.rollout.set.meta.ns, "-p",
                          R"({"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}})"),
            restart);
        const std::string image =
            fmt::format("/spec/template/spec/containers/{}/image", container - set.rollout.containers.data());
        if (changes_image)
            fields.push_back({kube::resource::stateful_sets, "StatefulSet", name, image, "the image", remedy});
        if (set.rollout.set.update_strategy != "OnDelete")
            fields.push_back({kube::resource::stateful_sets, "StatefulSet", name, "/spec/updateStrategy",
                              "the update strategy", remedy});
    }
    return fields;
}

std::optional<Error> image_reset_error(const std::vector<UpgradedSet>& sets) {
    for (const UpgradedSet& set : sets) {
        const kube::Container* container = set.rollout.find(set.container);
        const std::string manager = kube::managed_by(set.rollout.set.meta);
        if (container == nullptr || container->image == set.image || manager.empty()) continue;
        return Error{ErrorCode::conflict,
                     fmt::format("the image of StatefulSet {} was reset", set.rollout.set.meta.name),
                     fmt::format("{} keeps {}", printable(manager), printable(container->image)),
                     "commit the new image while the update strategy is OnDelete, then run: " + Hint::again(),
                     changes::gitops_reverted};
    }
    return std::nullopt;
}

Result<void> release_sets(kube::Client& client, std::vector<UpgradedSet>& sets) {
    TRY(read_again(client, sets));
    const interrupt::Patience until_second_signal(2);
    for (const UpgradedSet& set : sets)
        TRY(kube::release_rollout(client, set.rollout, set.container, set.image, set.previous.strategy,
                                  Deadline::after(one_request)));
    return {};
}

}  // namespace redisctl
