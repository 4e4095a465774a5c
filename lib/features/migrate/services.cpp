#include "migrate/services.h"

#include "changes/plan/service_step.h"
#include "checks/verdicts.h"
#include "migrate/joined_instance.h"
#include "model/services.h"
#include "promotion/master_address.h"
#include "promotion/switch_input.h"
#include "redis/info_fields.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace redisctl::migrate {

using namespace changes;

namespace {

using Selector = std::map<std::string, std::string>;

std::string selector_text(const Selector& selector) {
    std::vector<std::string> pairs;
    for (const auto& [key, value] : selector) pairs.push_back(fmt::format("{}={}", key, value));
    return fmt::format("{}", fmt::join(pairs, ","));
}

// The index of the port that leads to the servers. The joined state has no pods that could resolve a port's name, so a
// Service with a single port has that one.
std::optional<size_t> server_port_of(const InstanceState& state, const kube::Service& service) {
    if (service.ports.size() == 1) return 0;
    const auto port =
        std::ranges::find(service.ports, model::redis_port(service, state).value_or(0), &kube::ServicePort::port);
    if (port == service.ports.end()) return std::nullopt;
    return port - service.ports.begin();
}

bool follows_service(const NodeState& node, const std::string& service) {
    return node.view && (node.view->master_host + ".").starts_with(service + ".");
}

constexpr std::string_view leaving_step_prefix = "leave-service-";

std::string why_it_stays(const InstanceState& state, const kube::Service& service) {
    if (std::ranges::any_of(service.meta.owners, &kube::OwnerReference::controller))
        return "it is owned by a controller";
    for (const NodeState& one : state.nodes)
        if (one.of_other_system && follows_service(one, service.meta.name))
            return "the new instance uses it as its master's address";
    return server_port_of(state, service) ? "" : "it has no Redis port";
}

MovedService moved_to(const InstanceState& state, const kube::Service& service, const fleet::Node& node,
                      const kube::Labels& labels) {
    MovedService moved{service.meta.name,
                       {service.selector.begin(), service.selector.end()},
                       {{std::string(kube::pod_name_label), node.pod}}};
    // A Deployment's pod has no name label, and its successor has another name.
    if (!labels.contains(kube::pod_name_label)) {
        if (state.other_selector.empty())
            moved.pod_to_label = node.pod;
        else
            moved.to = {state.other_selector.begin(), state.other_selector.end()};
    }
    // Each chart has its own name for the port, but the number fits any pod.
    const size_t index = server_port_of(state, service).value_or(0);
    const kube::ServicePort& port = service.ports[index];
    moved.target_port = {static_cast<int64_t>(index), port.port, port.target_port, std::to_string(node.address.port)};
    return moved;
}

redis::InfoFields annotated_pairs(const kube::Service& service, const char* annotation) {
    const auto found = service.meta.annotations.find(annotation);
    return found == service.meta.annotations.end() ? redis::InfoFields() : redis::parse_assignments(found->second);
}

TargetPortChange original_target_port(const kube::Service& service) {
    const redis::InfoFields original = annotated_pairs(service, migrated_port_annotation);
    for (size_t i = 0; i < service.ports.size(); i++) {
        const kube::ServicePort& port = service.ports[i];
        if (const auto found = original.find(std::to_string(port.port)); found != original.end())
            return {static_cast<int64_t>(i), port.port, port.target_port, found->second};
    }
    return {};
}

bool asks_to_patch(const kube::Review& review, const std::string& service) {
    const kube::Access& access = review.access;
    return access.verb == "patch" && access.resource == "services" && access.name == service;
}

Annotate without_notes(const std::string& service) {
    return {service, {{migrated_annotation, ""}, {migrated_port_annotation, ""}}};
}

}  // namespace

Routes routes_there(const InstanceState& state, const fleet::Node& node, const kube::Labels& labels,
                    const std::string& obstacle) {
    Routes routes;
    for (const std::string& name : state.unmovable_services)
        routes.unmoved[name] = "it cannot select a server outside its namespace";
    for (const kube::Service& service : state.movable_services) {
        const std::string& name = service.meta.name;
        const kube::LabelSelector selector{true, service.selector, {}};
        if (service.meta.annotations.contains(migrated_annotation) && selector.selects(labels)) continue;
        if (const std::string why = obstacle.empty() ? why_it_stays(state, service) : obstacle; !why.empty()) {
            routes.unmoved[name] = why;
            continue;
        }
        routes.ahead.push_back(moved_to(state, service, node, labels));
        routes.notes.push_back(
            fmt::format("Service {} will keep selecting pod {}, even after a Sentinel failover. Running helm upgrade "
                        "on the old release resets this Service, and helm uninstall deletes it",
                        name, node.pod));
    }
    return routes;
}

Routes routes_back(const InstanceState& state, const kube::Labels& labels) {
    Routes routes;
    for (const kube::Service& service : state.movable_services) {
        const redis::InfoFields pairs = annotated_pairs(service, migrated_annotation);
        if (pairs.empty()) continue;
        MovedService moved{
            service.meta.name, {service.selector.begin(), service.selector.end()}, {pairs.begin(), pairs.end()}};
        moved.target_port = original_target_port(service);
        const kube::LabelSelector selector{true, {pairs.begin(), pairs.end()}, {}};
        (selector.selects(labels) ? routes.ahead : routes.behind).push_back(std::move(moved));
    }
    return routes;
}

void check_services(const Routes& routes, const Hint::Words& target_flags, std::vector<Check>& out) {
    for (const auto& [name, why] : routes.unmoved)
        failover::Verdicts(out, "service-moves", {}, "a Service that follows the switch",
                           "to give its clients the new address at the switch: " + Hint("uri", target_flags))
            .warn(fmt::format("writes through Service {} will fail after the switch: {}", name, why));
}

void warn_of_denied_services(const Routes& routes, const std::optional<model::KubernetesState>& kubernetes,
                             std::vector<Check>& out) {
    if (!kubernetes) return;
    for (const MovedService& service : routes.ahead) {
        const auto is_denied = [&](const kube::Review& review) {
            return review.permission == kube::Permission::denied && asks_to_patch(review, service.name);
        };
        if (std::ranges::none_of(kubernetes->reviews, is_denied)) continue;
        failover::Verdicts(out, "service-moves", {}, "a Service that follows the switch",
                           "bind the Role redisctl-switch of rbac.yaml before the switch")
            .warn(fmt::format("you may not patch Service {}, so the switch could not move it", service.name));
    }
}

void drop_reviews_of_unmoved_services(const Routes& routes, const InstanceState& state,
                                      std::vector<kube::Review>& reviews) {
    for (const kube::Service& service : state.movable_services) {
        const std::string& name = service.meta.name;
        const bool moves = std::ranges::count(routes.ahead, name, &MovedService::name) > 0 ||
                           std::ranges::count(routes.behind, name, &MovedService::name) > 0;
        if (!moves) std::erase_if(reviews, [&](const kube::Review& review) { return asks_to_patch(review, name); });
    }
}

void add_own_selectors(Plan& plan, const Routes& routes) {
    for (const MovedService& service : routes.ahead) {
        const std::string own = selector_text(service.from);
        const TargetPortChange& change = service.target_port;
        const std::string port = change.given() ? fmt::format("{}={}", change.port, change.from) : "";
        Step& step = add_step(plan, "note-" + service.name,
                              "Annotate the Service with its original selector and port, for `migrate back`.", "",
                              Annotate{service.name, {{migrated_annotation, own}, {migrated_port_annotation, port}}});
        step.already = step.after = {AnnotationIs{service.name, migrated_annotation, own},
                                     AnnotationIs{service.name, migrated_port_annotation, port}};
        step.undo = {without_notes(service.name)};
        step.undone = {AnnotationIs{service.name, migrated_annotation, ""}};
    }
}

void add_leaving_services(Plan& plan, const InstanceState& state, const Routes& routes) {
    const std::string& master = state.masters.current;
    const net::HostPort direct = failover::address_to_follow(state, master).direct;
    for (const MovedService& service : routes.ahead)
        for (const NodeState& node : state.nodes) {
            if (!follows_service(node, service.name)) continue;
            Step& step = add_step(plan, fmt::format("{}{}/{}", leaving_step_prefix, service.name, node.name),
                                  fmt::format("Attach {} directly to {}, because Service {} is about to move.",
                                              node.name, master, service.name),
                                  node.name, send_to(node.name, {replicaof(direct.host, direct.port)}));
            step.after = {Follows{node.name, master, node.view->link_up == true}};
            step.undo = {send_to(node.name, {replicaof(node.view->master_host, node.view->master_port.value_or(0))})};
        }
}

void add_rejoining_services(Plan& plan, const InstanceState& state, const Routes& routes, const History& history) {
    for (const MovedService& service : routes.ahead) {
        ServiceMove move{service.name, {}, failover::address_to_follow(state, plan.to).direct, {}};
        for (const Step* left : history.steps(fmt::format("{}{}/", leaving_step_prefix, service.name))) {
            const std::optional<net::HostPort> address =
                left->undo.empty() ? std::nullopt : first_replicaof_address(left->undo.front());
            const bool is_replica = left->node != plan.to && state.view_of(left->node) != nullptr;
            if (!address || !is_replica || is_among(move.replicas, left->node)) continue;
            move.address = *address;
            move.replicas.push_back(left->node);
            plan.addresses[left->node] = failover::switch_node_for(state, *state.index_of(left->node)).addresses;
        }
        if (!move.replicas.empty()) add_service_step(plan, move);
    }
}

void add_no_own_selectors(Plan& plan, const InstanceState& state) {
    for (const kube::Service& service : state.movable_services) {
        if (!service.meta.annotations.contains(migrated_annotation)) continue;
        const std::string& name = service.meta.name;
        Step& step = add_step(plan, "unnote-" + name, "Remove the annotation with the Service's original selector.", "",
                              without_notes(name));
        step.already = step.after = {AnnotationIs{name, migrated_annotation, ""}};
        make_best_effort(step);
    }
}

}  // namespace redisctl::migrate
