#include "model/replication_login.h"

#include <optional>

namespace redisctl::model {

namespace {

bool has_logged_in(const std::optional<Result<void>>& tried) {
    return tried && tried->has_value();
}

}  // namespace

bool lacks_replication_login(const NodeState& node) {
    return node.view && node.settings && node.link_password.empty() && node.setting("masteruser").value_or("").empty();
}

const NodeState* replication_login_source(const InstanceState& state) {
    const NodeState* source = nullptr;
    for (const NodeState& node : state.nodes) {
        if (!node.view || node.link_password.empty()) continue;
        if (node.is_connected_replica()) return &node;
        if (source == nullptr || node.name == state.masters.current) source = &node;
    }
    return source;
}

bool needs_instance_login(const InstanceState& state, const std::string& node, const std::string& master) {
    const NodeState* replica = state.node(node);
    const NodeState* upstream = state.node(master);
    if (replica == nullptr || upstream == nullptr || replica == upstream) return false;
    if (node == state.masters.current && has_logged_in(upstream->admits_master)) return false;
    if (master == state.masters.current && has_logged_in(replica->admitted_by_master)) return false;
    return lacks_replication_login(*replica) && upstream->admits_instance_login &&
           replication_login_source(state) != nullptr;
}

}  // namespace redisctl::model
