#include "upgrade/record.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "changes/plan/journal.h"
#include "storage/storage.h"

#include <fmt/core.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

namespace redisctl {

namespace {

constexpr std::string_view file_prefix = "upgrade-";

std::optional<UpgradeRecord> read_record(const std::string& path) {
    UpgradeRecord record;
    record.path = path;
    try {
        std::ifstream file(path);
        const Json json = parse_json(std::string(std::istreambuf_iterator<char>(file), {}));
        record.context = json.at("context");
        const Json& item = json.at("items").at(0);
        record.instance = item.at("instance");
        record.ns = item.at("namespace");
        record.system = item.at("system");
        const Json& upgrade = json.at("upgrade");
        record.operation = upgrade.at("operation");
        record.identity = upgrade.value("identity", std::vector<std::string>());
        for (const auto& [set, previous] : upgrade.at("statefulSets").items())
            record.sets.push_back(kube::previous_set(set, previous));
        Result<UpgradeState> state = read_upgrade_state(item);
        if (!state) return std::nullopt;
        record.before = std::move(*state);
    } catch (const std::exception&) {
        return std::nullopt;
    }
    return record;
}

changes::SystemId upgraded_system(const UpgradeRecord& record) {
    changes::SystemId id{record.context, record.ns, record.instance, {}};
    id.identity = record.identity;
    return id;
}

}  // namespace

Result<std::string> save_record(const Environment& environment, const UpgradeRecord& record) {
    Json item{{"instance", record.instance}, {"namespace", record.ns}, {"system", record.system}};
    item["ready"] = true;
    item["gates"] = Json::array();
    item.update(to_json(record.before));
    Json sets = Json::object();
    for (const kube::PreviousSet& set : record.sets) sets[set.set] = kube::to_json(set);
    Json json{{"apiVersion", "redisctl/v1"}, {"kind", "UpgradeCheck"}, {"context", record.context}};
    json["items"] = Json::array({std::move(item)});
    json["errors"] = Json::array();
    json["findings"] = Json::array();
    json["upgrade"] = {{"operation", record.operation}, {"statefulSets", std::move(sets)}};
    json["upgrade"]["identity"] = record.identity;
    const std::string text = json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
    const std::string directory = changes::journal_directory(environment);
    const std::string name = fmt::format("{}{}.json", file_prefix, record.operation);
    TRY(storage::write_file(directory, name, text));
    return storage::join(directory, name);
}

std::optional<UpgradeRecord> find_record(const Environment& environment, const changes::SystemId& system,
                                         const std::string& operation) {
    std::optional<UpgradeRecord> newest;
    std::error_code none;
    for (const auto& entry : std::filesystem::directory_iterator(changes::journal_directory(environment), none)) {
        if (!entry.path().filename().string().starts_with(file_prefix)) continue;
        std::optional<UpgradeRecord> one = read_record(entry.path().string());
        if (!one || !changes::same_system(upgraded_system(*one), system)) continue;
        if (!operation.empty() && one->operation != operation) continue;
        if (!newest || newest->before.time < one->before.time) newest = std::move(one);
    }
    return newest;
}

}  // namespace redisctl
