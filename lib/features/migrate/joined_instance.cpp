#include "migrate/joined_instance.h"

#include "fleet/relay_port.h"
#include "kube/spotahome.h"
#include "model/addresses.h"
#include "model/services.h"
#include "observe/roles.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace redisctl::migrate {

namespace {

// Plain hosts can report a pod by any prefix of its DNS name.
void add_dns_aliases(fleet::Node& node) {
    const std::string& name = node.dns_name;  // redis-0.redis-headless.shop.svc
    for (size_t end = name.size(); end != std::string::npos; end = name.rfind('.', end - 1))
        node.aliases.push_back({name.substr(0, end), node.address.port});
    if (!name.empty()) node.aliases.push_back({name + ".cluster.local", node.address.port});
}

// A pod's DNS name resolves only if the StatefulSet's Service exists, and an operator may have created none.
void add_service_aliases(fleet::Instance& instance) {
    for (fleet::Node& node : instance.nodes)
        for (const kube::Service& service : instance.services)
            if (node.dns_name.starts_with(node.pod + "." + service.meta.name + "."))
                for (const char* domain : {"", ".cluster.local"})
                    node.aliases.push_back({node.dns_name + domain, node.address.port});
}

// A replica that syncs through the relay reports the relay's port as its master. Map that port to the master of the
// other instance or, if that instance syncs through the relay too, to the node that does so.
void add_relay_aliases(fleet::Instance& instance, const Views& views) {
    const auto uses_relay = [&](size_t i) {
        const Result<redis::NodeView>& view = views.nodes[i];
        return view && view->role == redis::Role::replica && fleet::is_relay_port(view->master_port.value_or(0));
    };
    const auto top_node = [&](bool of_other_system) -> std::optional<size_t> {
        std::optional<size_t> master, follower;
        for (size_t i = 0; i < instance.nodes.size(); i++) {
            if (instance.nodes[i].of_other_system != of_other_system || !views.nodes[i]) continue;
            if (uses_relay(i)) follower = i;
            if (views.nodes[i]->role != redis::Role::master) continue;
            if (master) return std::nullopt;
            master = i;
        }
        return master ? master : follower;
    };
    for (size_t i = 0; i < instance.nodes.size(); i++) {
        if (!uses_relay(i)) continue;
        const redis::NodeView& view = *views.nodes[i];
        const std::string& host =
            model::is_loopback(view.master_host) ? instance.nodes[i].address.host : view.master_host;
        if (const auto top = top_node(!instance.nodes[i].of_other_system))
            instance.nodes[*top].aliases.push_back({host, static_cast<uint16_t>(*view.master_port)});
    }
}

std::vector<kube::Service> services_to_master(const InstanceState& old) {
    std::vector<kube::Service> services;
    for (const ServiceState& seen : old.routes) {
        const kube::Service& service =
            *std::ranges::find(old.services, seen.name, [](const kube::Service& one) { return one.meta.name; });
        const bool to_master = seen.type == "master" || (seen.type == "all" && old.nodes.size() == 1);
        // A headless Service gives the pods their DNS names, so it must stay.
        if (to_master && service.cluster_ip != "None" && !model::sentinel_port(service, old))
            services.push_back(service);
    }
    return services;
}

void note_services(fleet::Instance& old, const InstanceState& state, const fleet::Instance& other,
                   bool in_one_namespace) {
    if (!in_one_namespace) {
        for (const kube::Service& service : services_to_master(state))
            old.unmovable_services.push_back(service.meta.name);
        return;
    }
    old.movable_services = services_to_master(state);
    for (const kube::Service& service : other.services)
        if (service.meta.annotations.contains(migrated_annotation))
            old.movable_services.push_back(service);
        else if (other.nodes.size() == 1 && other.sentinels.empty())
            old.other_selector = service.selector;
}

// Services, pods and labels are dropped: they assign nodes to an instance, and that is about to change.
void append_instance(fleet::Instance& instance, fleet::Instance other, bool in_one_cluster) {
    if (in_one_cluster)
        for (fleet::Instance* one : {&instance, &other}) add_service_aliases(*one);
    if (instance.ns.empty()) std::ranges::for_each(other.nodes, add_dns_aliases);
    std::ranges::move(other.nodes, std::back_inserter(instance.nodes));
    std::ranges::move(other.sentinels, std::back_inserter(instance.sentinels));
    instance.other_system = other.name;
    instance.services.clear();
    instance.slices.clear();
    instance.pods.clear();
    instance.helpers.clear();
    instance.proxies.clear();
    // The operator's label is needed to find the password.
    for (fleet::Node& node : instance.nodes)
        std::erase_if(node.labels, [](const auto& label) { return label.first != kube::failover_label; });
}

}  // namespace

Result<void> join_instances(const Context& context, std::vector<fleet::Instance>& instances,
                            std::vector<Views>& views) {
    const auto own = static_cast<size_t>(std::ranges::find_if(instances, fleet::is_other) - instances.begin());
    if (instances.size() > own + 1) {
        std::vector<std::string> names;
        for (size_t i = own; i < instances.size(); i++) names.push_back(instances[i].name);
        return fail(ErrorCode::not_found,
                    fmt::format("found {} new instances, but a migration needs exactly one", names.size()),
                    fmt::format("found: {}", fmt::join(names, ", ")), Hint::again("--to-instance", "NAME"));
    }
    if (own == 1) {
        const bool in_one_cluster = !instances[0].ns.empty() && context.other_system().in_same_cluster();
        if (!instances[0].ns.empty())
            note_services(instances[0], observe::state_of(context, instances[0], views[0]), instances[1],
                          in_one_cluster && instances[0].ns == instances[1].ns);
        append_instance(instances[0], std::move(instances[1]), in_one_cluster);
        std::ranges::move(views[1].nodes, std::back_inserter(views[0].nodes));
        std::ranges::move(views[1].sentinels, std::back_inserter(views[0].sentinels));
        add_relay_aliases(instances[0], views[0]);
    }
    // If several old instances match, the user has to choose one first.
    instances.resize(own);
    views.resize(own);
    return {};
}

}  // namespace redisctl::migrate
