#include "upgrade/baseline.h"

#include "base/json_values.h"
#include "base/text.h"
#include "redis/info_fields.h"

#include <fmt/core.h>

#include <fstream>
#include <sstream>
#include <utility>

namespace redisctl {

std::vector<UpgradeState> upgrade_states(Context& context, std::span<const InstanceState> states) {
    std::vector<UpgradeState> snapshots;
    std::vector<fleet::Call> calls;
    std::vector<size_t> owners;
    for (size_t i = 0; i < states.size(); i++) {
        const InstanceState& state = states[i];
        snapshots.push_back({rfc3339_now(), state.masters.agreed, {}, {}});
        for (const NodeState& node : state.nodes) {
            const auto& view = node.view;
            snapshots[i].versions[node.name] = view ? view->version : std::string();
            snapshots[i].keys[node.name] = std::nullopt;
            if (!view) continue;
            calls.push_back({&node, {{"INFO", "keyspace"}}});
            owners.push_back(i);
        }
    }
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);
    for (size_t c = 0; c < calls.size(); c++) {
        if (!outcomes[c].replies) continue;
        if (const auto info = redis::read_info(outcomes[c].replies->front(), "keyspace"))
            snapshots[owners[c]].keys[calls[c].node->name] = redis::keys_by_database(*info);
    }
    return snapshots;
}

Result<std::map<std::string, UpgradeState>> read_upgrade_states(const std::string& path) {
    std::ifstream file(path);
    std::ostringstream text;
    if (!file || !(text << file.rdbuf()))
        return fail(ErrorCode::usage, fmt::format("{} cannot be read", printable(path)), {}, save_state_hint());
    const Json json = Json::parse(text.str(), nullptr, false);
    if (text_at(json, "kind") != "UpgradeCheck" || !json.contains("items"))
        return fail(ErrorCode::usage,
                    fmt::format("{} is not the output of `redisctl upgrade check --json`", printable(path)), {},
                    save_state_hint());
    std::map<std::string, UpgradeState> snapshots;
    for (const Json& item : json["items"]) {
        TRY_ASSIGN(UpgradeState snapshot, read_upgrade_state(item));
        const std::string ns = text_at(item, "namespace"), name = text_at(item, "instance");
        snapshots[ns.empty() ? name : fmt::format("{}/{}", ns, name)] = std::move(snapshot);
    }
    return snapshots;
}

}  // namespace redisctl
