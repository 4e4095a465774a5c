#include "upgrade/gates.h"

#include "base/json_values.h"
#include "base/text.h"
#include "topology/findings.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>

namespace redisctl {

namespace {

using Json = nlohmann::ordered_json;

// On plain hosts the typed target already names the instance.
Hint hint_for(const topology::Picture& picture, std::string_view command) {
    return picture.ns.empty() ? Hint(command) : Hint(command, "-n", picture.ns, "--instance", picture.name);
}

changes::Check findings_gate(const topology::Picture& picture) {
    std::set<std::string> critical;
    for (const Finding& finding : picture.findings)
        if (finding.severity == Severity::critical) critical.insert(finding.code);
    return {findings_check,
            changes::verdict_if(critical.empty()),
            "",
            critical.empty() ? "none" : fmt::format("{}", fmt::join(critical, ", ")),
            "no critical finding",
            hint_for(picture, "doctor")};
}

changes::Check replicas_gate(const topology::Picture& picture) {
    size_t replicas = 0, linked = 0;
    for (const topology::NodePicture& node : picture.nodes) {
        if (node.name == picture.master) continue;
        replicas++;
        if (node.view && node.view->role == redis::Role::replica && node.view->link_up.value_or(false) &&
            !node.view->sync_in_progress.value_or(false))
            linked++;
    }
    return {"replicas",
            changes::verdict_if(replicas > 0 && linked == replicas),
            "",
            fmt::format("{} of {} linked", linked, replicas),
            "all, and at least one",
            hint_for(picture, "replication-info")};
}

// Ready is not caught up.
changes::Check lag_gate(const topology::Picture& picture, int64_t max_lag_bytes) {
    std::optional<int64_t> most = 0;
    for (const topology::NodePicture& node : picture.nodes)
        if (node.name != picture.master)
            most = most && node.lag_bytes ? std::optional(std::max(*most, *node.lag_bytes)) : std::nullopt;
    return {"lag",
            changes::verdict_if(most && *most <= max_lag_bytes),
            "",
            most ? human_bytes(static_cast<uint64_t>(*most)) : "unknown",
            fmt::format("at most {}", human_bytes(static_cast<uint64_t>(max_lag_bytes))),
            hint_for(picture, "replica-lag")};
}

changes::Check versions_gate(const topology::Picture& picture, const UpgradeState& now) {
    std::set<std::string> versions;
    for (const auto& [node, version] : now.versions) versions.insert(version.empty() ? "unknown" : version);
    return {"versions",
            changes::verdict_if(versions.size() == 1 && !versions.contains("unknown")),
            "",
            fmt::format("{}", fmt::join(versions, ", ")),
            "the same on all nodes",
            hint_for(picture, "version")};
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

changes::Check keys_gate(const topology::Picture& picture, const UpgradeState& before, const UpgradeState& now,
                         int64_t fewer_percent) {
    const KeysByDatabase were = keys_of_master(before), are = keys_of_master(now);
    bool ok = were && are;
    if (ok)
        for (const auto& [database, count] : *were) {
            const auto found = are->find(database);
            const int64_t left = found == are->end() ? 0 : found->second;
            if (left * 100 < count * (100 - fewer_percent)) ok = false;
        }
    return {"keys",
            changes::verdict_if(ok),
            "",
            fmt::format("{} -> {}", gate_keys_text(were), gate_keys_text(are)),
            fmt::format("no database with over {}% fewer keys", fewer_percent),
            hint_for(picture, "dbsize")};
}

}  // namespace

std::vector<changes::Check> gates_of_any_time(const topology::Picture& picture, const UpgradeState& now,
                                              int64_t max_lag_bytes) {
    return {findings_gate(picture),
            {"master", changes::verdict_if(!picture.master.empty()), "",
             picture.master.empty() ? "unknown" : picture.master,
             "known, and agreed on by nodes, Sentinels and Services", hint_for(picture, "master-info")},
            replicas_gate(picture),
            lag_gate(picture, max_lag_bytes),
            versions_gate(picture, now)};
}

changes::Check backup_gate(const topology::Picture& picture, const std::string& folder,
                           const backup::CatalogEntry* newest, int64_t now_seconds, Millis max_age) {
    const auto hours = std::chrono::duration_cast<std::chrono::hours>(max_age).count();
    changes::Check gate{"backup",
                        changes::Verdict::block,
                        "",
                        "none in " + folder,
                        fmt::format("complete, and at most {} h old", hours),
                        hint_for(picture, "backup rdb").with("--dir", folder)};
    if (newest == nullptr) return gate;
    const auto made = parse_rfc3339(newest->manifest.time);
    const bool whole = newest->bytes == newest->manifest.bytes;
    if (!made || !whole) {
        gate.value = fmt::format("{} is {}", newest->manifest.id, whole ? "of unknown age" : "incomplete");
        return gate;
    }
    if (!newest->manifest.not_restorable.empty()) {
        gate.value = fmt::format("{}: {}", newest->manifest.id, printable(newest->manifest.not_restorable));
        return gate;
    }
    const int64_t age = std::max<int64_t>(0, now_seconds - *made);
    gate.value = fmt::format("{}, {} h {} min old", newest->manifest.id, age / 3600, age % 3600 / 60);
    gate.verdict = changes::verdict_if(Millis(std::chrono::seconds(age)) <= max_age);
    return gate;
}

std::vector<changes::Check> gates_since(const topology::Picture& picture, const UpgradeState& before,
                                        const UpgradeState& now, int64_t fewer_percent) {
    std::vector<std::string> missing;
    for (const auto& [node, version] : before.versions)
        if (!now.versions.contains(node)) missing.push_back(node);
    const changes::Check nodes{"nodes",
                               changes::verdict_if(missing.empty()),
                               "",
                               missing.empty() ? "all" : fmt::format("missing: {}", fmt::join(missing, ", ")),
                               fmt::format("all {} nodes from before the upgrade", before.versions.size()),
                               hint_for(picture, "pods")};
    return {nodes, keys_gate(picture, before, now, fewer_percent)};
}

Json to_json(const UpgradeState& state) {
    Json json{{"time", state.time}, {"master", text_or_null(state.master)}, {"nodes", Json::array()}};
    for (const auto& [node, version] : state.versions) {
        Json keys(nullptr);
        if (const auto found = state.keys.find(node); found != state.keys.end() && found->second) {
            keys = Json::object();
            for (const auto& [database, count] : *found->second) keys[database] = count;
        }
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
