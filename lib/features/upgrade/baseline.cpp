#include "upgrade/baseline.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/text.h"
#include "redis/info_fields.h"

#include <fmt/core.h>

#include <fstream>
#include <sstream>
#include <utility>

namespace redisctl {

namespace {

// The probes of a failover expire, which would look like a loss. They matter only in a database that one SCAN covers.
int64_t count_probe_keys(Context& context, const fleet::Node& node, const redis::InfoFields& keyspace) {
    constexpr int64_t most_keys = 1'000;
    const bool has_expiring_keys = redis::statistic_of(keyspace, "db0", "expires") > 0;
    if (!has_expiring_keys || redis::statistic_of(keyspace, "db0", "keys") > most_keys) return 0;
    const fleet::Call call{&node, {{"SCAN", "0", "MATCH", "redisctl:probe:*", "COUNT", std::to_string(2 * most_keys)}}};
    const auto replies = context.ask({&call, 1}).front().replies;
    if (!replies || replies->front().elements.empty()) return 0;
    return std::ssize(replies->front().elements.back().elements);
}

std::map<std::string, int64_t> count_user_keys(Context& context, const fleet::Node& node,
                                               const redis::InfoFields& keyspace) {
    std::map<std::string, int64_t> keys = redis::keys_by_database(keyspace);
    keys["db0"] -= count_probe_keys(context, node, keyspace);
    if (keys["db0"] <= 0) keys.erase("db0");
    return keys;
}

}  // namespace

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
            snapshots[owners[c]].keys[calls[c].node->name] = count_user_keys(context, *calls[c].node, *info);
    }
    return snapshots;
}

Result<std::map<std::string, UpgradeState>> read_upgrade_states(const std::string& path) {
    std::ifstream file(path);
    std::ostringstream text;
    if (!file || !(text << file.rdbuf()))
        return fail(ErrorCode::usage, fmt::format("{} cannot be read", printable(path)), {}, save_state_hint());
    const Json json = parse_json(text.str());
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
