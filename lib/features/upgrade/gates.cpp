#include "upgrade/gates.h"

#include "base/json_values.h"
#include "base/text.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace redisctl {

namespace {

// On plain hosts the typed target already names the instance.
Hint hint_for(const InstanceState& state, std::string_view command) {
    return state.ns.empty() ? Hint(command) : Hint(command, "-n", state.ns, "--instance", state.name);
}

// `command` shows the details.
changes::Check upgrade_gate(const InstanceState& state, const char* name, bool ok, std::string value, std::string limit,
                            std::string_view command) {
    return {name, changes::verdict_if(ok), "", std::move(value), std::move(limit), hint_for(state, command)};
}

std::string gate_keys_text(const KeysByDatabase& keys) {
    if (!keys) return "unknown";
    std::vector<std::string> words;
    for (const auto& [database, count] : *keys) words.push_back(fmt::format("{}={}", database, count));
    return words.empty() ? "none" : fmt::format("{}", fmt::join(words, " "));
}

KeysByDatabase keys_of_master(const UpgradeState& snapshot) {
    const auto found = snapshot.keys.find(snapshot.master);
    return found == snapshot.keys.end() ? std::nullopt : found->second;
}

// A protected failover outlasts restarts, but `upgrade run` still needs the initial master, and Helm stops the writes.
bool stops_upgrade(const Finding& finding) {
    return finding.severity == Severity::critical ||
           (finding.code == "HOME_DRIFT" && finding.severity != Severity::info);
}

}  // namespace

std::vector<changes::Check> gates_of_any_time(const InstanceState& state, const UpgradeState& now,
                                              int64_t max_lag_bytes) {
    std::set<std::string> critical, versions;
    for (const Finding& finding : state.findings)
        if (stops_upgrade(finding)) critical.insert(finding.code);
    for (const auto& [node, version] : now.versions) versions.insert(version.empty() ? "unknown" : version);
    size_t replicas = 0, linked = 0, unread = 0;
    std::optional<int64_t> lag = 0;  // the largest: a Ready pod need not have caught up
    if (state.nodes.empty()) lag.reset();
    for (const NodeState& node : state.nodes) {
        if (node.name == state.masters.agreed) continue;
        replicas++;
        if (node.is_connected_replica()) linked++;
        if (!node.view) unread++;
        lag = lag && node.lag_bytes ? std::optional(std::max(*lag, *node.lag_bytes)) : std::nullopt;
    }
    return {upgrade_gate(state, findings_check, critical.empty(),
                         critical.empty() ? "none" : fmt::format("{}", fmt::join(critical, ", ")),
                         "no critical findings", "doctor"),
            upgrade_gate(state, "master", !state.masters.agreed.empty(),
                         state.masters.agreed.empty() ? "unknown" : state.masters.agreed,
                         "all nodes, Sentinels and Services must agree on the master", "status"),
            upgrade_gate(state, "replicas", replicas > 0 && linked == replicas,
                         fmt::format("{} of {} connected{}", linked, replicas,
                                     unread > 0 ? fmt::format(", {} unknown", unread) : ""),
                         "at least one replica, and all replicas connected", "replication-info"),
            upgrade_gate(
                state, "lag", lag && *lag <= max_lag_bytes, lag ? human_bytes(static_cast<uint64_t>(*lag)) : "unknown",
                fmt::format("at most {}", human_bytes(static_cast<uint64_t>(max_lag_bytes))), "replication-info"),
            upgrade_gate(state, "versions", versions.size() == 1 && !versions.contains("unknown"),
                         fmt::format("{}", fmt::join(versions, ", ")), "the same version on all nodes", "version")};
}

changes::Check backup_gate(const InstanceState& state, const std::string& folder, const backup::CatalogEntry* newest,
                           int64_t now_seconds, Millis max_age) {
    const auto hours = std::chrono::duration_cast<std::chrono::hours>(max_age).count();
    const auto gate = [&](bool ok, const std::string& value) -> changes::Check {
        return {"backup",
                changes::verdict_if(ok),
                "",
                value,
                fmt::format("a complete backup, at most {} h old", hours),
                hint_for(state, "backup rdb").with("--dir", folder)};
    };
    if (newest == nullptr) return gate(false, "none in " + folder);
    const backup::Manifest& manifest = newest->manifest;
    const auto made = parse_rfc3339(manifest.time);
    if (newest->bytes != manifest.bytes) return gate(false, fmt::format("{} is incomplete", manifest.id));
    if (!made) return gate(false, fmt::format("the age of {} is unknown", manifest.id));
    if (!manifest.not_restorable.empty())
        return gate(false, fmt::format("{}: {}", manifest.id, printable(manifest.not_restorable)));
    const int64_t age = std::max<int64_t>(0, now_seconds - *made);
    return gate(std::chrono::seconds(age) <= max_age,
                fmt::format("{}, {} h {} min old", manifest.id, age / 3600, age % 3600 / 60));
}

std::vector<changes::Check> gates_since(const InstanceState& state, const UpgradeState& before, const UpgradeState& now,
                                        int64_t fewer_percent) {
    std::vector<std::string> missing;
    for (const auto& [node, version] : before.versions)
        if (!now.versions.contains(node)) missing.push_back(node);
    const KeysByDatabase were = keys_of_master(before), are = keys_of_master(now);
    const bool has_keys = were && are && std::ranges::all_of(*were, [&](const auto& database) {
                              const int64_t left = are->contains(database.first) ? are->at(database.first) : 0;
                              return left * 100 >= database.second * (100 - fewer_percent);
                          });
    return {upgrade_gate(state, "nodes", missing.empty(),
                         missing.empty() ? "all" : fmt::format("missing: {}", fmt::join(missing, ", ")),
                         fmt::format("all {} nodes that existed before the upgrade", before.versions.size()), "pods"),
            upgrade_gate(state, "keys", has_keys, fmt::format("{} -> {}", gate_keys_text(were), gate_keys_text(are)),
                         fmt::format("no database lost more than {}% of its keys", fewer_percent), "dbsize")};
}

Json to_json(const UpgradeState& snapshot) {
    Json json{{"time", snapshot.time}, {"master", text_or_null(snapshot.master)}, {"nodes", Json::array()}};
    for (const auto& [node, version] : snapshot.versions) {
        Json keys = snapshot.keys.contains(node) ? value_or_null(snapshot.keys.at(node)) : Json(nullptr);
        json["nodes"].push_back({{"name", node}, {"version", text_or_null(version)}, {"keys", std::move(keys)}});
    }
    return json;
}

Result<UpgradeState> read_upgrade_state(const Json& item) {
    UpgradeState snapshot;
    try {
        snapshot.time = item.at("time").get<std::string>();
        snapshot.master = item.at("master").is_null() ? "" : item.at("master").get<std::string>();
        for (const Json& node : item.at("nodes")) {
            const auto name = node.at("name").get<std::string>();
            snapshot.versions[name] = node.at("version").is_null() ? "" : node.at("version").get<std::string>();
            KeysByDatabase& keys = snapshot.keys[name];
            if (node.at("keys").is_null()) continue;
            keys.emplace();
            for (const auto& [database, count] : node.at("keys").items()) (*keys)[database] = count.get<int64_t>();
        }
    } catch (const Json::exception& error) {
        return fail(ErrorCode::usage, "this is not the output of `redisctl upgrade check --json`", error.what(),
                    save_state_hint());
    }
    return snapshot;
}

std::string save_state_hint() {
    return Hint("upgrade check", "--json") + " > before.json";
}

}  // namespace redisctl
