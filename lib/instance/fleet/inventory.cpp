#include "fleet/inventory.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/helpers.h"
#include "fleet/pod_secrets.h"
#include "fleet/pod_state.h"
#include "fleet/process.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace redisctl::fleet {

namespace {

// Keys that say which of a system's pods, not which system, where their value is a role.
constexpr std::array role_keys = {"isMaster", "isPrimary", "redisfailovers-role",    "redis-role",
                                  "role",     "component", "app.kubernetes.io/role", "app.kubernetes.io/component"};
constexpr std::array role_values = {"true", "master", "primary", "leader", "slave", "replica", "secondary", "follower"};

template <class List>
bool is_in(const List& list, std::string_view text) {
    return std::find(list.begin(), list.end(), text) != list.end();
}

Node make_node(const kube::Pod& pod, const Process& process, std::string name) {
    Node node;
    node.name = std::move(name);
    node.kind = process.kind;
    node.ns = pod.meta.ns;
    node.pod = pod.meta.name;
    node.uid = pod.meta.uid;
    node.k8s_node = pod.node;
    node.tls = tls_of(pod, process);
    node.address = {pod.ip, listening_port(process, node.tls.enabled)};
    for (const std::string& ip : pod.other_ips) node.aliases.push_back({ip, node.address.port});
    if (!pod.subdomain.empty()) node.dns_name = pod.meta.name + "." + pod.subdomain + "." + pod.meta.ns + ".svc";
    node.password = password_of(pod, process);
    node.other_secrets = other_secrets_of(pod, process, node.password);
    // A Secret that is only looked for by a chart's habit may not be there.
    if (!node.password || node.password->optional) node.spelled_password = spelled_password_of(process);
    node.acl_user = acl_user_of(pod, process);
    node.labels = pod.meta.labels;
    node.not_running = why_not_running(pod, process);
    node.terminating = pod.meta.terminating;
    if (!pod.readiness_withdrawn.empty())
        node.worker = {.is_not_ready = true, .is_presumed = true, .since = pod.readiness_withdrawn};
    return node;
}

// The pod's first process is called as the pod; a Sentinel beside a Redis "<pod>/sentinel"; any other by its container.
void add_nodes(Instance& instance, const Member& member) {
    const auto& pod = *member.pod;
    bool has_redis = member.processes.front().kind == NodeKind::redis;
    std::set<NodeKind> seen;
    for (size_t i = 0; i < member.processes.size(); i++) {
        const auto& process = member.processes[i];
        bool sentinel = process.kind == NodeKind::sentinel;
        auto name = pod.meta.name;
        if (!seen.insert(process.kind).second)
            name += "/" + process.container->name;
        else if (sentinel && has_redis)
            name += "/sentinel";
        (sentinel ? instance.sentinels : instance.nodes).push_back(make_node(pod, process, std::move(name)));
    }
}

bool is_sentinel_process(const Process& process) {
    return process.kind == NodeKind::sentinel;
}

// A terminating Sentinel has no data to protect, and must not count toward a quorum.
std::vector<Process> member_processes(const kube::Pod& pod) {
    std::vector<Process> members = processes(pod);
    if (pod.meta.terminating) std::erase_if(members, is_sentinel_process);
    return members;
}

void count_terminating_sentinels(std::vector<Instance>& instances, const kube::Pod& terminating) {
    const auto is_sibling = [&](const kube::Pod* pod) { return workload(*pod) == workload(terminating); };
    const auto count = static_cast<size_t>(std::ranges::count_if(processes(terminating), is_sentinel_process));
    for (Instance& instance : instances)
        if (instance.ns == terminating.meta.ns && std::ranges::any_of(instance.pods, is_sibling))
            instance.leaving_sentinels += count;
}

void sort_nodes(std::vector<Node>& nodes) {
    std::sort(nodes.begin(), nodes.end(), [](const auto& a, const auto& b) { return natural_less(a.name, b.name); });
}

bool selects_any(const kube::Labels& selector, const std::vector<const kube::Pod*>& pods) {
    return std::ranges::any_of(pods, [&](const auto* pod) { return selects(selector, pod->meta.labels); });
}

// "redis-0" was made by StatefulSet "redis": its Service stays the system's while the pod is gone.
bool pinned_to(const kube::Labels& selector, const std::vector<const kube::Pod*>& pods) {
    auto it = selector.find(kube::pod_name_label);
    if (it == selector.end()) return false;
    auto owner = it->second.substr(0, it->second.rfind('-'));
    return std::ranges::any_of(pods, [&](const auto* pod) {
        const kube::OwnerReference* controller = controller_of(*pod);
        return pod->meta.name == it->second || workload(*pod) == owner || (controller && controller->name == owner);
    });
}

bool would_select(const kube::Labels& selector, const std::vector<const kube::Pod*>& pods) {
    kube::Labels rest;
    for (const auto& [key, value] : selector)
        if (key != kube::pod_name_label && !(is_in(role_keys, key) && is_in(role_values, value)))
            rest.emplace(key, value);
    bool pinned = selector.count(kube::pod_name_label) != 0;
    if (pinned && !pinned_to(selector, pods)) return false;
    return rest.empty() ? pinned : selects_any(rest, pods);
}

// A Service that selects no pod still belongs to the release that it was installed with. A proxy is often an
// application of its own within the release.
bool of_release(const kube::Service& service, const std::vector<const kube::Pod*>& pods) {
    const auto names_proxy = [](const auto& pair) { return pair.second.ends_with("proxy"); };
    const bool names_application =
        service.selector.contains("app.kubernetes.io/name") || service.selector.contains("app");
    const bool may_be_proxy = std::ranges::count(service.ports, 6379, &kube::ServicePort::port) > 0 &&
                              (!names_application || std::ranges::any_of(service.selector, names_proxy));
    return !service.selector.empty() && std::ranges::any_of(pods, [&](const kube::Pod* pod) {
        return same_application(service.meta, pod->meta) || (may_be_proxy && same_release(service.meta, pod->meta));
    });
}

void add_services(std::vector<Instance>& instances, const Listed& listed) {
    std::map<std::string, std::vector<Instance*>> in_namespace;
    for (auto& instance : instances) {
        instance.services_known = listed.services_known;
        in_namespace[instance.ns].push_back(&instance);
    }
    std::set<std::pair<std::string, std::string>> lead_somewhere;
    for (const auto& slice : listed.slices)
        if (!slice.endpoints.empty()) lead_somewhere.emplace(slice.meta.ns, slice.service);
    std::map<std::pair<std::string, std::string>, std::vector<Instance*>> takers;
    for (const auto& service : listed.services) {
        std::vector<Instance*> found;
        const auto& candidates = in_namespace[service.meta.ns];
        for (auto* test : {&selects_any, &would_select}) {
            for (auto* instance : candidates)
                if (test(service.selector, instance->pods)) found.push_back(instance);
            if (!found.empty()) break;
        }
        if (found.empty() && !lead_somewhere.contains({service.meta.ns, service.meta.name}))
            for (auto* instance : candidates)
                if (of_release(service, instance->pods)) found.push_back(instance);
        for (auto* instance : found) instance->services.push_back(service);
        if (!found.empty()) takers[{service.meta.ns, service.meta.name}] = std::move(found);
    }
    for (const auto& slice : listed.slices)
        if (auto it = takers.find({slice.meta.ns, slice.service}); it != takers.end())
            for (auto* instance : it->second) instance->slices.push_back(slice);
}

void sort_services(Instance& instance) {
    std::ranges::sort(instance.services,
                      [](const auto& a, const auto& b) { return natural_less(a.meta.name, b.meta.name); });
}

void narrow_to(Instance& instance, const std::set<std::string>& selected) {
    const auto is_selected = [&](const std::string& pod) { return selected.contains(instance.ns + "/" + pod); };
    std::set<std::string> server_pods, workloads;  // workloads: of the selected servers
    for (const Node& node : instance.nodes) server_pods.insert(node.pod);
    for (const kube::Pod* pod : instance.pods)
        if (server_pods.contains(pod->meta.name) && is_selected(pod->meta.name)) workloads.insert(workload(*pod));
    std::vector<const kube::Pod*> dropped;
    std::erase_if(instance.pods, [&](const kube::Pod* pod) {
        const bool has_our_sentinel =
            std::ranges::count(instance.sentinels, pod->meta.name, &Node::pod) > 0 &&
            (server_pods.contains(pod->meta.name) ? workloads.contains(workload(*pod)) : !workloads.empty());
        if (is_selected(pod->meta.name) || has_our_sentinel) return false;
        dropped.push_back(pod);
        return true;
    });
    const auto is_excluded = [&](const Node& node) { return !is_selected(node.pod); };
    std::ranges::copy_if(instance.nodes, std::back_inserter(instance.unselected), is_excluded);
    std::erase_if(instance.nodes, is_excluded);
    std::erase_if(instance.sentinels, [&](const Node& node) { return kube::pod_named(dropped, node.pod) != nullptr; });
    std::erase_if(instance.services, [&](const kube::Service& service) {
        return selects_any(service.selector, dropped) && !would_select(service.selector, instance.pods);
    });
}

}  // namespace

Inventory make_inventory(Listed listed) {
    Inventory inventory;
    inventory.pods->servers = std::move(listed.pods);
    std::erase_if(inventory.pods->servers, [](const kube::Pod& pod) { return !counts(pod); });
    const auto others = std::ranges::stable_partition(inventory.pods->servers,
                                                      [](const kube::Pod& pod) { return !processes(pod).empty(); });
    std::copy_if(std::make_move_iterator(others.begin()), std::make_move_iterator(others.end()),
                 std::back_inserter(inventory.pods->others), may_be_helper);
    inventory.pods->servers.erase(others.begin(), others.end());

    std::vector<Member> members;
    for (const auto& pod : inventory.pods->servers)
        if (std::vector<Process> found = member_processes(pod); !found.empty())
            members.push_back({&pod, std::move(found)});
    for (auto& group : group_members(std::move(members), listed.services)) {
        auto& instance = inventory.instances.emplace_back();
        instance.ns = group.ns;
        instance.name = group.name;
        instance.listed_pods = inventory.pods;
        instance.nodes.reserve(group.members.size());
        for (const auto& member : group.members) {
            instance.pods.push_back(member.pod);
            add_nodes(instance, member);
        }
        sort_nodes(instance.nodes);
        sort_nodes(instance.sentinels);
    }
    add_services(inventory.instances, listed);
    add_helpers(inventory.instances, inventory.pods->others, listed);
    for (Instance& instance : inventory.instances) sort_services(instance);
    for (const auto& pod : inventory.pods->servers)
        if (pod.meta.terminating) count_terminating_sentinels(inventory.instances, pod);
    return inventory;
}

void join_sentinels(Inventory& inventory, const std::string& group, const std::string& instance) {
    const auto from = std::ranges::find(inventory.instances, group, &Instance::full_name);
    const auto to = std::ranges::find(inventory.instances, instance, &Instance::full_name);
    if (from == inventory.instances.end() || to == inventory.instances.end() || !from->nodes.empty()) return;
    std::ranges::move(from->sentinels, std::back_inserter(to->sentinels));
    std::ranges::copy(from->pods, std::back_inserter(to->pods));
    // A Service can select pods of both.
    std::set<std::string> known;
    for (const kube::Service& service : to->services) known.insert(service.meta.name);
    std::ranges::copy_if(from->services, std::back_inserter(to->services),
                         [&](const kube::Service& service) { return !known.contains(service.meta.name); });
    std::ranges::copy_if(from->slices, std::back_inserter(to->slices),
                         [&](const kube::EndpointSlice& slice) { return !known.contains(slice.service); });
    to->leaving_sentinels += from->leaving_sentinels;
    sort_nodes(to->sentinels);
    sort_services(*to);
    inventory.instances.erase(from);
}

void keep_selected(Inventory& inventory, const std::set<std::string>& selected) {
    for (Instance& instance : inventory.instances) narrow_to(instance, selected);
    // Its empty StatefulSets were listed with the selector. An instance that runs is not reported as one without pods.
    std::erase_if(inventory.instances, [](const Instance& instance) {
        return instance.pods.empty() && (instance.empty_stateful_sets.empty() || !instance.unselected.empty());
    });
}

}  // namespace redisctl::fleet
