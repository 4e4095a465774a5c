#include "observe/roles.h"

#include "fleet/grouping.h"
#include "kube/reads.h"
#include "kube/revision.h"
#include "model/join.h"
#include "observe/announced_positions.h"
#include "observe/container_logs.h"
#include "observe/initial_master.h"
#include "observe/members/reported_nodes.h"
#include "observe/mounted_files.h"
#include "observe/operators.h"
#include "observe/refused_writes.h"
#include "observe/workers.h"
#include "redis/sentinel_view.h"
#include "rules/evaluate.h"
#include "rules/hardening_findings.h"
#include "rules/missing_pods.h"
#include "rules/outdated_pods.h"
#include "rules/recent_trouble.h"
#include "session/choice.h"
#include "session/views.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace redisctl::observe {

namespace {

constexpr Millis answer_lifetime{2'000};

using StatefulSetListing = std::unique_ptr<kube::Listing<kube::StatefulSet>>;

// Runs while the nodes are asked. nullptr if no instance has a StatefulSet.
StatefulSetListing start_listing_stateful_sets(Context& context, const std::vector<fleet::Instance>& instances) {
    const auto has_one = [](const fleet::Instance& instance) { return !rules::stateful_sets_of(instance).empty(); };
    if (std::ranges::none_of(instances, has_one)) return nullptr;
    const std::string ns = context.globals().all_namespaces ? "" : instances.front().ns;
    return kube::list_objects(*context.client(), kube::resource::stateful_sets, ns, kube::parse_stateful_sets);
}

using ProxyLogs = std::map<std::string, PendingLogs>;

// Runs while the nodes are asked.
ProxyLogs start_reading_proxy_logs(Context& context, const std::vector<fleet::Instance>& instances) {
    constexpr int64_t tail = 1'000;
    constexpr size_t most_instances = 16;
    ProxyLogs logs;
    if (!context.reads_stalls || context.client() == nullptr) return logs;
    for (const fleet::Instance& instance : instances)
        if (!instance.proxies.empty() && logs.size() < most_instances)
            logs.emplace(instance.full_name(), PendingLogs(*context.client(), rules::proxy_logs(instance), tail,
                                                           rules::recent_proxy_outage_seconds));
    return logs;
}

void await_proxy_logs(Context& context, ProxyLogs& logs, Observation& seen) {
    const Deadline deadline = Deadline::after(Millis(1'000));
    for (auto& entry : logs) {
        (void)context.loop().run([&] { return entry.second.done(); }, deadline);
        seen.proxy_logs[entry.first] = entry.second.take();
    }
}

using StatefulSets = Result<std::vector<kube::StatefulSet>>;

void mark_outdated_pods(const kube::StatefulSet& set, fleet::Instance& instance) {
    for (const kube::Pod* pod : instance.pods) {
        const kube::OwnerReference* owner = fleet::controller_of(*pod);
        if (owner == nullptr || owner->name != set.meta.name || !kube::is_outdated(*pod, set)) continue;
        for (std::vector<fleet::Node>* processes : {&instance.nodes, &instance.sentinels})
            for (fleet::Node& process : *processes)
                if (process.pod == pod->meta.name) process.outdated = true;
    }
}

// Sets Instance::owner_selectors, which decide what a role label is, and Node::outdated.
void apply_stateful_sets(const std::vector<kube::StatefulSet>& sets, std::vector<fleet::Instance>& instances) {
    std::map<std::string, const kube::StatefulSet*> by_key;
    for (const kube::StatefulSet& set : sets) by_key.emplace(set.meta.ns + "/" + set.meta.name, &set);
    for (fleet::Instance& instance : instances)
        for (const std::string& key : rules::stateful_sets_of(instance))
            if (const auto set = by_key.find(key); set != by_key.end()) {
                instance.owner_selectors[set->second->meta.name] = set->second->selector;
                mark_outdated_pods(*set->second, instance);
            }
}

// A jump pod is tried after a port-forward, which may have timed out.
bool has_jumped(const fleet::Instance& instance) {
    return std::ranges::any_of(instance.nodes, [](const fleet::Node& node) { return node.jump.has_value(); });
}

void count_pods(const StatefulSets& sets, Observation& seen) {
    const rules::PodCounts counts(sets, seen.found.inventory.pods->servers);
    for (InstanceState& state : seen.instances) {
        counts.add_to(state);
        if (!sets) continue;
        for (const kube::StatefulSet& set : *sets)
            if (set.meta.ns == state.ns && state.owner_selectors.contains(set.meta.name))
                state.stateful_sets.push_back(set);
        rules::explain_removed_master_pod(state, *sets);
        rules::add_outdated_pods(state, *sets);
    }
}

void recognize_by_mounted_files(Context& context, const std::vector<Views>& views, Observation& seen) {
    std::vector<fleet::Instance>& instances = seen.found.inventory.instances;
    std::vector<fleet::InstanceResources*> unrecognized;
    for (size_t i = 0; i < instances.size(); i++)
        if (seen.instances[i].system == "generic" && !instances[i].pods.empty() && context.in_kubernetes())
            unrecognized.push_back(&instances[i]);
    read_mounted_files(context, unrecognized);
    for (size_t i = 0; i < instances.size(); i++)
        if (!instances[i].mounted_files.empty()) seen.instances[i] = state_of(context, instances[i], views[i]);
}

}  // namespace

InstanceState state_of(const Context& context, const fleet::Instance& instance, const Views& views) {
    InstanceState state = model::with_views(instance, views);
    state.ignored = context.globals().ignored;
    if (state.has_no_pods()) return state;
    return rules::evaluate(std::move(state), views.proxies, context.globals().system);
}

Result<Observation> roles(Context& context, Extras extras, Purpose purpose) {
    using WithoutPods = Context::WithoutPods;
    const bool is_for_health = purpose >= Purpose::health;
    Observation result;
    TRY_ASSIGN(result.found,
               context.find(Context::Services::listed, is_for_health ? WithoutPods::included : WithoutPods::left_out));
    std::vector<fleet::Instance>& instances = result.found.inventory.instances;
    std::vector<Views> views(instances.size());
    FailoverSpecs specs(context, instances);
    std::optional<StatefulSets>& sets = result.found.stateful_sets;
    const StatefulSetListing listing = sets ? nullptr : start_listing_stateful_sets(context, instances);
    std::vector<const fleet::InstanceResources*> with_lease;
    for (const fleet::Instance& instance : instances)
        if (purpose != Purpose::work && !instance.has_no_pods()) with_lease.push_back(&instance);
    PendingLeases leases(context, with_lease, purpose == Purpose::protection);
    std::optional<PendingOperator> pending_operator;
    if (is_for_health) pending_operator.emplace(context, instances);
    ProxyLogs proxy_logs = start_reading_proxy_logs(context, instances);
    ask_views(context, instances, views);
    if (context.other_system().given()) TRY(context.join_systems(context, instances, views));
    // A process that times out may not become a member, such as a frozen Sentinel that the user did not name.
    const Deadline answers_expire = Deadline::after(answer_lifetime);
    if (!context.in_kubernetes()) TRY(ask_reported_nodes(context, instances, views));
    read_workers(context, instances, views);
    const bool has_waited = std::ranges::any_of(views, has_timeout) || std::ranges::any_of(instances, has_jumped);
    if (answers_expire.passed() || has_waited) {
        for (size_t i = 0; i < instances.size(); i++)
            result.outdated.push_back(state_of(context, instances[i], views[i]));
        refresh_views(context, instances, views);
    }
    ask_for_refused_writes(context, instances, views, extras == Extras::everything);
    ask_for_announced_positions(context, instances, views);
    if (extras != Extras::none) ask_proxies(context, instances, views);
    await_proxy_logs(context, proxy_logs, result);
    if (listing) sets = kube::await(*context.client(), *listing, Deadline::after(fleet::stateful_sets_timeout));
    if (sets && !*sets && sets->error().code == ErrorCode::interrupted) return fail(sets->error());
    if (sets && *sets) apply_stateful_sets(**sets, instances);
    for (size_t i = 0; i < instances.size(); i++) result.instances.push_back(state_of(context, instances[i], views[i]));
    if (context.globals().system.empty()) {
        recognize_by_mounted_files(context, views, result);
        TRY(specs.add_to(result.instances));
    }
    auto [locks, guards] = leases.await();
    result.leases = std::move(locks);
    for (InstanceState& state : result.instances)
        if (const auto lease = guards.find(state.full_name()); lease != guards.end())
            state.guard = std::move(lease->second);
    if (sets) count_pods(*sets, result);
    if (pending_operator) TRY(pending_operator->add_to(result));
    for (InstanceState& state : result.instances) observe_initial_master(context, state);
    return result;
}

Result<void> add_members(Context& context, fleet::Found& found) {
    if (context.in_kubernetes()) return {};
    std::vector<Views> views(1);
    ask_views(context, found.inventory.instances, views);
    TRY(ask_reported_nodes(context, found.inventory.instances, views));
    if (!found.inventory.instances.front().nodes.empty()) return {};
    for (const Result<redis::SentinelView>& sentinel : views.front().sentinels) TRY(sentinel);
    return fail(ErrorCode::not_found, "the Sentinels monitor no master", {},
                "give the address of a Redis server: --host HOST:PORT");
}

Result<Observation> roles_of_one(Context& context, Purpose purpose) {
    TRY_ASSIGN(Observation seen, roles(context, Extras::none, purpose));
    const std::vector<fleet::Instance>& instances = seen.found.inventory.instances;
    if (instances.size() == 1) return seen;
    if (instances.empty())
        return fail(ErrorCode::not_found, "no Redis instance was found", "its pods are being replaced, or were deleted",
                    Hint("events"));
    std::vector<std::string> names;
    names.reserve(instances.size());
    for (const fleet::Instance& instance : instances) names.push_back(instance.full_name());
    TRY_ASSIGN(const std::optional<size_t> chosen, choose_at_terminal(context.messages(), names));
    if (chosen) {
        context.choose(instances[*chosen].ns, instances[*chosen].name);
        return roles_of_one(context, purpose);
    }
    return fail(ErrorCode::not_found,
                fmt::format("found {} instances, but this command works on one at a time", instances.size()),
                fmt::format("available instances: {}", fmt::join(names, ", ")), Hint::again("--instance", "NAME"));
}

Error unknown_master(const InstanceState& state, const Hint& with_node) {
    const auto failed = [](const NodeState& node) { return !node.view; };
    if (!state.nodes.empty() && std::ranges::all_of(state.nodes, failed)) return *state.nodes.front().error();
    return {ErrorCode::refused, fmt::format("cannot determine which node of {} is the master", state.full_name()),
            "no node was specified, so the command defaults to the master", Hint("status") + ", or " + with_node,
            "NO_MASTER"};
}

}  // namespace redisctl::observe
