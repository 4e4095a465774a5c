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
Hint hint_for(const topology::Picture& picture, std::string_view command) {
    return picture.ns.empty() ? Hint(command) : Hint(command, "-n", picture.ns, "--instance", picture.name);
}

// `command` shows the details.
changes::Check upgrade_gate(const topology::Picture& picture, const char* name, bool ok, std::string value,
                            std::string limit, std::string_view command) {
    return {name, changes::verdict_if(ok), "", std::move(value), std::move(limit), hint_for(picture, command)};
}

std::string gate_keys_text(const KeysByDatabase& keys) {
    if (!keys) return "unknown";
    std::vector<std::string> words;
    for (const auto& [database, count] : *keys) words.push_back(fmt::format("{}={}", database, count));
    return words.empty() ? "none" : fmt::format("{}", fmt::join(words, " "));
}

KeysByDatabase keys_of_master(const UpgradeState& state) {
    const auto found = state.keys.find(state.master);
    return found == state.keys.end() ? std::nullopt : found->second;
}

}  // namespace

std::vector<changes::Check> gates_of_any_time(const topology::Picture& picture, const UpgradeState& now,
                                              int64_t max_lag_bytes) {
    std::set<std::string> critical, versions;
    for (const Finding& finding : picture.findings)
        if (finding.severity == Severity::critical) critical.insert(finding.code);
    for (const auto& [node, version] : now.versions) versions.insert(version.empty() ? "unknown" : version);
    size_t replicas = 0, linked = 0;
    std::optional<int64_t> lag = 0;  // the largest: a Ready pod need not have caught up
    for (const topology::NodePicture& node : picture.nodes) {
        if (node.name == picture.master) continue;
        replicas++;
        if (node.view && node.view->role == redis::Role::replica && node.view->link_up.value_or(false) &&
            !node.view->sync_in_progress.value_or(false))
            linked++;
        lag = lag && node.lag_bytes ? std::optional(std::max(*lag, *node.lag_bytes)) : std::nullopt;
    }
    return {
        upgrade_gate(picture, findings_check, critical.empty(),
                     critical.empty() ? "none" : fmt::format("{}", fmt::join(critical, ", ")), "no critical findings",
                     "doctor"),
        upgrade_gate(picture, "master", !picture.master.empty(), picture.master.empty() ? "unknown" : picture.master,
                     "all nodes, Sentinels and Services must agree on the master", "master-info"),
        upgrade_gate(picture, "replicas", replicas > 0 && linked == replicas,
                     fmt::format("{} of {} connected", linked, replicas),
                     "at least one replica, and all replicas connected", "replication-info"),
        upgrade_gate(picture, "lag", lag && *lag <= max_lag_bytes,
                     lag ? human_bytes(static_cast<uint64_t>(*lag)) : "unknown",
                     fmt::format("at most {}", human_bytes(static_cast<uint64_t>(max_lag_bytes))), "replica-lag"),
        upgrade_gate(picture, "versions", versions.size() == 1 && !versions.contains("unknown"),
                     fmt::format("{}", fmt::join(versions, ", ")), "the same version on all nodes", "version")};
}

changes::Check backup_gate(const topology::Picture& picture, const std::string& folder,
                           const backup::CatalogEntry* newest, int64_t now_seconds, Millis max_age) {
    const auto hours = std::chrono::duration_cast<std::chrono::hours>(max_age).count();
    const auto gate = [&](bool ok, const std::string& value) -> changes::Check {
        return {"backup",
                changes::verdict_if(ok),
                "",
                value,
                fmt::format("a complete backup, at most {} h old", hours),
                hint_for(picture, "backup rdb").with("--dir", folder)};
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

std::vector<changes::Check> gates_since(const topology::Picture& picture, const UpgradeState& before,
                                        const UpgradeState& now, int64_t fewer_percent) {
    std::vector<std::string> missing;
    for (const auto& [node, version] : before.versions)
        if (!now.versions.contains(node)) missing.push_back(node);
    const KeysByDatabase were = keys_of_master(before), are = keys_of_master(now);
    const bool has_keys = were && are && std::ranges::all_of(*were, [&](const auto& database) {
                              const int64_t left = are->contains(database.first) ? are->at(database.first) : 0;
                              return left * 100 >= database.second * (100 - fewer_percent);
                          });
    return {upgrade_gate(picture, "nodes", missing.empty(),
                         missing.empty() ? "all" : fmt::format("missing: {}", fmt::join(missing, ", ")),
                         fmt::format("all {} nodes that existed before the upgrade", before.versions.size()), "pods"),
            upgrade_gate(picture, "keys", has_keys, fmt::format("{} -> {}", gate_keys_text(were), gate_keys_text(are)),
                         fmt::format("no database lost more than {}% of its keys", fewer_percent), "dbsize")};
}

Json to_json(const UpgradeState& state) {
    Json json{{"time", state.time}, {"master", text_or_null(state.master)}, {"nodes", Json::array()}};
    for (const auto& [node, version] : state.versions) {
        Json keys = state.keys.contains(node) ? value_or_null(state.keys.at(node)) : Json(nullptr);
        json["nodes"].push_back({{"name", node}, {"version", text_or_null(version)}, {"keys", std::move(keys)}});
    }
    return json;
}

Result<UpgradeState> read_upgrade_state(const Json& item) {
    UpgradeState state;
    try {
        state.time = item.at("time").get<std::string>();
        state.master = item.at("master").is_null() ? "" : item.at("master").get<std::string>();
        for (const Json& node : item.at("nodes")) {
            const auto name = node.at("name").get<std::string>();
            state.versions[name] = node.at("version").is_null() ? "" : node.at("version").get<std::string>();
            KeysByDatabase& keys = state.keys[name];
            if (node.at("keys").is_null()) continue;
            keys.emplace();
            for (const auto& [database, count] : node.at("keys").items()) (*keys)[database] = count.get<int64_t>();
        }
    } catch (const Json::exception& error) {
        return fail(ErrorCode::usage, "this is not the output of `redisctl upgrade check --json`", error.what(),
                    save_state_hint());
    }
    return state;
}

std::string save_state_hint() {
    return Hint("upgrade check", "--json") + " > before.json";
}

}  // namespace redisctl
