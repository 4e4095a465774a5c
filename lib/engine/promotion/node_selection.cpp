#include "promotion/node_selection.h"

#include "base/text.h"
#include "kube/reads.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace redisctl::failover {

namespace {

bool hosts_a_node(const InstanceState& state, const std::string& k8s_node) {
    return !k8s_node.empty() && std::ranges::count(state.nodes, k8s_node, &fleet::Node::k8s_node) > 0;
}

bool is_node_name(const InstanceState& state, const std::string& name) {
    return state.index_of(name).has_value() || name == state.masters.current;
}

Error no_such_node(const InstanceState& state, std::string_view flag, const std::string& name) {
    std::vector<std::string> names = state.names();
    std::string cause = fmt::format("its nodes are {}", fmt::join(names, ", "));
    std::set<std::string> k8s_nodes;
    for (const NodeState& node : state.nodes)
        if (!node.k8s_node.empty()) k8s_nodes.insert(node.k8s_node);
    if (!k8s_nodes.empty()) cause += fmt::format(", on the Kubernetes nodes {}", fmt::join(k8s_nodes, ", "));
    names.insert(names.end(), k8s_nodes.begin(), k8s_nodes.end());
    const auto near = only_nearest(name, names);
    return {ErrorCode::not_found,
            fmt::format("{} {}: {} has no such node", flag, printable(name), state.full_name()),
            std::move(cause),
            near ? fmt::format("use {} {} instead", flag, *near) : std::string(),
            {}};
}

Result<std::string> resolve_node_name(Context& context, const InstanceState& state, std::string_view flag,
                                      const std::string& typed) {
    if (is_node_name(state, typed)) return typed;
    const std::string k8s_node = k8s_node_name(typed);
    if (hosts_a_node(state, k8s_node)) return k8s_node_selector(k8s_node);
    if (!context.in_kubernetes()) return fail(no_such_node(state, flag, typed));

    const Result<bool> verified = verify_k8s_node(context, k8s_node);
    const bool has_prefix = k8s_node != typed;
    const bool is_unconfirmed = verified ? !*verified : verified.error().code == ErrorCode::not_found;
    if (!has_prefix && is_unconfirmed) return fail(no_such_node(state, flag, typed));
    TRY(verified);
    return k8s_node_selector(k8s_node);
}

}  // namespace

std::string k8s_node_name(std::string_view typed) {
    for (const std::string_view prefix : {"k8s-node/", "node/"})
        if (typed.starts_with(prefix)) return std::string(typed.substr(prefix.size()));
    return std::string(typed);
}

std::string k8s_node_selector(std::string_view name) {
    return fmt::format("k8s-node/{}", name);
}

bool selects_master(const InstanceState& state, const std::string& selector) {
    if (selector == state.masters.current) return true;
    const auto master = state.index_of(state.masters.current);
    return master && selector == k8s_node_selector(state.nodes[*master].k8s_node);
}

Result<void> resolve_node_names(Context& context, const InstanceState& state, SwitchOptions& options) {
    if (!options.from.empty()) {
        TRY_ASSIGN(options.from, resolve_node_name(context, state, "--from", options.from));
        const bool is_k8s_node = !is_node_name(state, options.from);
        if (is_k8s_node && std::ranges::count(options.avoid, options.from) == 0) options.avoid.push_back(options.from);
    }
    std::vector<std::string> avoided;
    for (const std::string& typed : options.avoid) {
        TRY_ASSIGN(std::string name, resolve_node_name(context, state, "--avoid", typed));
        if (state.index_of(name) || hosts_a_node(state, k8s_node_name(name))) avoided.push_back(std::move(name));
    }
    options.avoid = std::move(avoided);
    return {};
}

Result<bool> verify_k8s_node(Context& context, const std::string& name) {
    const Error missing{ErrorCode::not_found,
                        fmt::format("there is no Kubernetes node '{}'", printable(name)),
                        {},
                        Hint::kubectl("get nodes"),
                        {}};
    if (name.empty() || name.find('/') != std::string::npos) return fail(missing);
    const auto node = kube::read_now(*context.client(), Deadline::after(Millis(10'000)), kube::read_k8s_node, name);
    if (node) return true;
    if (node.error().code == ErrorCode::forbidden) return false;
    return fail(node.error().code == ErrorCode::not_found ? missing : node.error());
}

}  // namespace redisctl::failover
