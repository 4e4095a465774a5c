#include "heal/promotion_checks.h"

#include "model/data_ranking.h"
#include "model/role_labels.h"
#include "model/surviving_data.h"
#include "promotion/checks/emergency_checks.h"
#include "rules/emergency_findings.h"
#include "rules/unread_master.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl::heal {

namespace {

constexpr std::string_view pod_name_pair = "statefulset.kubernetes.io/pod-name=";
constexpr int64_t default_repl_timeout = 60;  // seconds until a replica notices that its master is gone

// The replica follows an address that belongs to no known server.
bool is_orphaned(const InstanceState& state, const NodeState& node) {
    if (!node.is_replica() || !node.master_node.empty()) return false;
    return !redis::is_parked(*node.view) && state.stranger_over(node.name) == nullptr;
}

std::string followed_address(const NodeState& replica) {
    return model::reported_address(replica.view->master_host, replica.view->master_port);
}

// The node that a failover, the Service selectors and role labels, or else the last journal name as master; empty if
// they disagree.
std::string last_known_master(const InstanceState& state, const HealInput& input) {
    std::set<std::string> names;
    for (const ServiceState& route : state.routes)
        if (route.type == "master")
            for (const std::string& pair : route.selector)
                if (pair.starts_with(pod_name_pair)) names.insert(pair.substr(pod_name_pair.size()));
    for (const NodeState& node : state.nodes)
        if (model::says_master(node.role_label) == true) names.insert(node.name);
    if (names.empty() && !input.journals.empty()) names.insert(input.journals.front().plan.to);
    if (names.size() > 1) return {};
    if (std::string designated = model::designated_master(state); !designated.empty()) return designated;
    return names.empty() ? std::string() : *names.begin();
}

// The node whose previous pod had the address that `orphan` still follows; empty if that is not certain. A pod keeps
// its address for life, and its name is unique. So the old master is gone if its pod has started since the link broke.
std::string replaced_master_pod(const InstanceState& state, const HealInput& input, const NodeState& orphan) {
    const NodeState* node = state.node(last_known_master(state, input));
    const std::optional<int64_t>& link_down = orphan.view->link_down_seconds;
    if (node == nullptr || !node->is_replica() || !node->view->uptime_seconds || !link_down) return {};
    return *node->view->uptime_seconds <= *link_down + default_repl_timeout ? node->name : std::string();
}

Check silent_node_check(std::string value, std::string hint) {
    return {"silent",       Verdict::block, "", std::move(value), "all nodes respond, or are confirmed down",
            std::move(hint)};
}

// A node that replies with an error, such as BUSY, or with a certificate or a TLS alert, is running.
std::optional<Check> check_error_replies(const InstanceState& state) {
    for (const NodeState& node : state.nodes) {
        if (node.view) continue;
        const bool has_answered_tls = node.error()->code == ErrorCode::unreachable && !model::is_gone(*node.error());
        if (node.error()->code != ErrorCode::server && !has_answered_tls) continue;
        return silent_node_check(
            fmt::format("{} cannot be queried ({}), and could be the master", node.name, node.error()->message),
            node.error()->hint);
    }
    return std::nullopt;
}

std::string wait_or(const std::string& keep_hint) {
    return "wait until it responds; or, if it stays down, go on without its data:\n" + keep_hint;
}

std::string hint_for_silent_node(const InstanceState& state, const std::string& keep_hint) {
    const std::string failed = state.masters.current.empty() ? model::find_silent_master(state) : state.masters.current;
    if (const NodeState* master = state.node(failed); master != nullptr && rules::is_only_unread(state, *master))
        return rules::advice_for_unread_master(*master, Hint::again("--via", "direct"));
    if (!failed.empty()) return Hint("failover", rules::replace_master_arguments(failed));
    if (keep_hint.empty()) return Hint("status");
    // No replica follows the silent node, so an emergency failover would have no master to replace.
    return wait_or(keep_hint);
}

}  // namespace

bool follows_external_master(const InstanceState& state) {
    const auto is_silent = [](const NodeState& node) { return !node.view; };
    const auto is_linked = [&](const NodeState& node) {
        return is_orphaned(state, node) && node.view->link_up == true;
    };
    if (state.has_master() || std::ranges::any_of(state.nodes, is_silent)) return false;
    return std::ranges::any_of(state.nodes, is_linked);
}

std::optional<Check> check_silent_nodes(const InstanceState& state, const HealInput& input,
                                        const std::string& keep_hint) {
    if (std::optional<Check> running = check_error_replies(state)) return running;
    for (const NodeState& node : state.nodes) {
        if (!node.view)
            return silent_node_check(fmt::format("{} does not respond, and could be the master", node.name),
                                     hint_for_silent_node(state, keep_hint));
        if (is_orphaned(state, node) && replaced_master_pod(state, input, node).empty())
            return silent_node_check(
                fmt::format("{} replicates from {}, which does not respond", node.name, followed_address(node)),
                hint_for_silent_node(state, keep_hint));
    }
    return std::nullopt;
}

std::optional<Check> check_designated_master(const InstanceState& state, const std::string& keep_hint) {
    const NodeState* designated = state.node(model::designated_master(state));
    if (designated == nullptr || designated->view) return std::nullopt;
    return silent_node_check(fmt::format("{} does not respond, and the last failover promoted it", designated->name),
                             wait_or(keep_hint));
}

std::optional<Check> check_promotion(const InstanceState& state, const NodeState& replica) {
    if (std::optional<Check> running = check_error_replies(state)) return running;
    std::set<std::string> unreachable;
    for (const NodeState& node : state.nodes) {
        if (!node.view) unreachable.insert(node.name);
        if (is_orphaned(state, node)) unreachable.insert(followed_address(node));
    }
    if (state.stranger_over(replica.name) != nullptr) unreachable.insert(followed_address(replica));
    InstanceState assumed = state;
    for (const std::string& master : unreachable) {
        assumed.masters.current = master;
        for (const Check& check : master_is_gone_checks(assumed))
            if (refuses(check)) return check;
    }
    return std::nullopt;
}

std::vector<DivergentWrites> unreachable_writes(const InstanceState& state, const HealInput& input) {
    std::map<std::string, std::string> reasons;
    for (const NodeState& node : state.nodes) {
        if (!node.view) reasons[node.name] = "it does not respond";
        if (!is_orphaned(state, node)) continue;
        const std::string pod = replaced_master_pod(state, input, node);
        const std::string owner = pod.empty() ? followed_address(node) : "the previous process of " + pod;
        reasons[owner] = fmt::format("{} is gone, and its unreplicated writes are lost", followed_address(node));
    }
    std::vector<DivergentWrites> writes;
    writes.reserve(reasons.size());
    for (const auto& [owner, reason] : reasons) writes.push_back({.node = owner, .versus = "", .reason = reason});
    return writes;
}

}  // namespace redisctl::heal
