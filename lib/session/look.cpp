#include "session/look.h"

#include "redis/node_view.h"
#include "redis/sentinel_view.h"
#include "session/choice.h"
#include "session/operators.h"
#include "session/refused_writes.h"
#include "session/reported_nodes.h"
#include "session/views.h"
#include "topology/findings.h"
#include "topology/join.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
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

    for (size_t i = 0; i < inventory.instances.size(); i++) {
        const fleet::Instance& instance = inventory.instances[i];
        for (size_t n = 0; n < instance.nodes.size(); n++)
            nodes.emplace(key_of(instance, instance.nodes[n]), std::move(views[i].nodes[n]));
        for (size_t n = 0; n < instance.sentinels.size(); n++)
            sentinels.emplace(key_of(instance, instance.sentinels[n]), std::move(views[i].sentinels[n]));
    }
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
    if (context.other_system().given()) TRY(context.join_systems(context, instances, views));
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
                    Hint("events"));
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
                Hint::again("--instance", instances.front().name));
}

}  // namespace redisctl
