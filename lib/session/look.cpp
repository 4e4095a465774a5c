#include "session/look.h"

#include "redis/node_view.h"
#include "redis/sentinel_view.h"
#include "session/choice.h"
#include "session/operators.h"
#include "session/refused_writes.h"
#include "session/reported_nodes.h"
#include "session/views.h"
#include "topology/addresses.h"
#include "topology/findings.h"
#include "topology/join.h"
#include "topology/services.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>

namespace redisctl {

namespace {

std::string key_of(const fleet::Instance& instance, const fleet::Node& node) {
    return instance.ns + "/" + node.name;
}

// Kubernetes: Sentinels that stand alone belong to the instance whose master they watch; only they know. Their answers
// move with them.
void adopt_sentinels(fleet::Inventory& inventory, std::vector<Views>& views) {
    std::map<std::string, Result<redis::NodeView>> nodes;
    std::map<std::string, Result<redis::SentinelView>> sentinels;
    const auto keep_answers = [&] {
        for (size_t i = 0; i < inventory.instances.size(); i++) {
            const fleet::Instance& instance = inventory.instances[i];
            for (size_t n = 0; n < instance.nodes.size(); n++)
                nodes.emplace(key_of(instance, instance.nodes[n]), std::move(views[i].nodes[n]));
            for (size_t n = 0; n < instance.sentinels.size(); n++)
                sentinels.emplace(key_of(instance, instance.sentinels[n]), std::move(views[i].sentinels[n]));
        }
    };
    const auto watched_by = [&](const fleet::Instance& instance) {
        std::vector<net::HostPort> addresses;
        for (const fleet::Node& node : instance.sentinels) {
            const Result<redis::SentinelView>& view = sentinels.at(key_of(instance, node));
            if (!view) continue;
            for (const redis::SentinelMaster& master : view->masters)
                if (master.port) addresses.push_back({master.host, static_cast<uint16_t>(*master.port)});
        }
        return addresses;
    };
    const auto alone = [](const fleet::Instance& instance) { return instance.nodes.empty(); };
    if (std::none_of(inventory.instances.begin(), inventory.instances.end(), alone)) return;

    keep_answers();
    for (size_t i = 0; i < inventory.instances.size();) {
        if (alone(inventory.instances[i]) && fleet::join_by_sentinel(inventory, i, watched_by(inventory.instances[i])))
            continue;
        i++;
    }
    views.assign(inventory.instances.size(), {});
    for (size_t i = 0; i < inventory.instances.size(); i++) {
        const fleet::Instance& instance = inventory.instances[i];
        for (const fleet::Node& node : instance.nodes)
            views[i].nodes.push_back(std::move(nodes.at(key_of(instance, node))));
        for (const fleet::Node& node : instance.sentinels)
            views[i].sentinels.push_back(std::move(sentinels.at(key_of(instance, node))));
    }
}

// Who follows the other system through redisctl names a port of its own. Behind that stands the other one's master, or,
// when that follows too, who follows.
void call_by_doors(fleet::Instance& instance, const Views& views) {
    const auto behind_door = [&](size_t i) {
        const Result<redis::NodeView>& view = views.nodes[i];
        return view && view->role == redis::Role::replica && fleet::is_door(view->master_port.value_or(0));
    };
    const auto top_of = [&](bool other) -> std::optional<size_t> {
        std::optional<size_t> master, follower;
        for (size_t i = 0; i < instance.nodes.size(); i++) {
            if (instance.nodes[i].of_other_system != other || !views.nodes[i]) continue;
            if (behind_door(i)) follower = i;
            if (views.nodes[i]->role != redis::Role::master) continue;
            if (master) return std::nullopt;
            master = i;
        }
        return master ? master : follower;
    };
    for (size_t i = 0; i < instance.nodes.size(); i++) {
        if (!behind_door(i)) continue;
        const redis::NodeView& view = *views.nodes[i];
        const std::string& host =
            topology::is_loopback(view.master_host) ? instance.nodes[i].address.host : view.master_host;
        if (const auto top = top_of(!instance.nodes[i].of_other_system))
            instance.nodes[*top].aliases.push_back({host, static_cast<uint16_t>(*view.master_port)});
    }
}

std::vector<kube::Service> movable_services(const fleet::Instance& old, const topology::Picture& picture,
                                            const fleet::Instance& other) {
    std::vector<kube::Service> movable;
    for (const topology::ServicePicture& seen : picture.services) {
        const kube::Service& service =
            *std::ranges::find(old.services, seen.name, [](const kube::Service& one) { return one.meta.name; });
        const bool to_master = seen.type == "master" || (seen.type == "all" && old.nodes.size() == 1);
        // Pods have their names by a headless one.
        if (to_master && service.cluster_ip != "None" && !topology::sentinel_port(service)) movable.push_back(service);
    }
    for (const kube::Service& service : other.services)
        if (service.meta.annotations.contains(fleet::migrated_annotation)) movable.push_back(service);
    return movable;
}

// Makes the two systems of a migration one.
Result<void> join_other(const Context& context, std::vector<fleet::Instance>& instances, std::vector<Views>& views) {
    const auto first_other = std::ranges::find_if(instances, fleet::is_other);
    const auto own = static_cast<size_t>(first_other - instances.begin());
    if (instances.size() > own + 1) {
        std::vector<std::string> names;
        for (size_t i = own; i < instances.size(); i++) names.push_back(instances[i].name);
        return fail(
            ErrorCode::not_found, fmt::format("found {} new systems, but a migration leads to one", names.size()),
            fmt::format("there are: {}", fmt::join(names, ", ")), fmt::format("--to-instance {}", names.front()));
    }
    if (own == 1) {
        const bool in_one_cluster = !instances[0].ns.empty() && context.other_system().in_same_cluster();
        if (in_one_cluster && instances[0].ns == instances[1].ns)
            instances[0].movable_services =
                movable_services(instances[0], picture_of(context, instances[0], views[0]), instances[1]);
        fleet::join_systems(instances[0], std::move(instances[1]), in_one_cluster);
        std::ranges::move(views[1].nodes, std::back_inserter(views[0].nodes));
        std::ranges::move(views[1].sentinels, std::back_inserter(views[0].sentinels));
        call_by_doors(instances[0], views[0]);
    }
    // Of several old systems one has to be chosen first.
    instances.resize(own);
    views.resize(own);
    return {};
}

}  // namespace

topology::Picture picture_of(const Context& context, const fleet::Instance& instance, const Views& views) {
    return topology::join(instance, views, context.globals().system, context.globals().ignored);
}

Result<Look> look(Context& context, LookFor what) {
    Look result;
    TRY_ASSIGN(result.found, context.find(Context::Services::listed));
    std::vector<fleet::Instance>& instances = result.found.inventory.instances;
    std::vector<Views> views(instances.size());
    FailoverSpecs specs(context, instances);
    ask_views(context, instances, views);
    if (context.in_kubernetes() || context.other_system().in_kubernetes())
        adopt_sentinels(result.found.inventory, views);
    if (context.other_system().given()) TRY(join_other(context, instances, views));
    if (!context.in_kubernetes()) TRY(ask_reported_nodes(context, instances, views));
    ask_for_refused_writes(context, instances, views, what == LookFor::everything);
    for (size_t i = 0; i < instances.size(); i++)
        result.pictures.push_back(picture_of(context, instances[i], views[i]));
    if (context.globals().system.empty()) TRY(specs.add_to(result.pictures, instances));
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

Result<Look> look_at_one(Context& context, std::string_view why) {
    TRY_ASSIGN(Look seen, look(context));
    const std::vector<fleet::Instance>& instances = seen.found.inventory.instances;
    if (instances.size() == 1) return seen;
    if (instances.empty())
        return fail(ErrorCode::not_found, "no Redis was found", "its pods are being replaced, or were deleted",
                    "redisctl events");
    std::vector<std::string> names;
    names.reserve(instances.size());
    for (const fleet::Instance& instance : instances) names.push_back(instance.full_name());
    TRY_ASSIGN(const std::optional<size_t> chosen, choose_at_terminal(context.messages(), names));
    if (chosen) {
        context.choose(instances[*chosen].ns, instances[*chosen].name);
        return look_at_one(context, why);
    }
    return fail(ErrorCode::not_found, fmt::format("found {} instances, but {}", instances.size(), why),
                fmt::format("there are: {}", fmt::join(names, ", ")),
                fmt::format("--instance {}", instances.front().name));
}

}  // namespace redisctl
