#include "changes/executor/switch_record.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/text.h"
#include "redis/client_list.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

constexpr int64_t record_version = 1;
constexpr size_t largest_record = 1 << 20;
// A week: long enough for a user to run `heal`. A record of temporary settings never expires.
constexpr const char* seconds_without_settings = "604800";
constexpr Millis record_timeout{1'000};
// A switch polls the nodes at least twice a second while a temporary setting is in place.
constexpr int64_t abandoned_after_seconds = 3;

Json record_node_json(const Plan& plan, const std::string& node) {
    const auto run_id = plan.baseline.run_ids.find(node);
    const auto addresses = plan.addresses.find(node);
    return {{"runId", run_id == plan.baseline.run_ids.end() ? "" : run_id->second},
            {"addresses", addresses == plan.addresses.end() ? std::vector<std::string>() : addresses->second}};
}

// A plan's undo actions name each temporary setting with its previous value.
Json temporary_settings_json(const Plan& plan) {
    Json settings = Json::array();
    const auto add = [&](const Send::To& to) {
        for (const Words& words : to.commands)
            if (words.size() == 4 && words[0] == "CONFIG" && words[1] == "SET" &&
                std::ranges::count(temporary_setting_names(), words[2]) > 0)
                settings.push_back(
                    {{"node", record_node_json(plan, to.node)}, {"name", words[2]}, {"before", words[3]}});
    };
    for (const Step& step : plan.steps)
        for (const Action& action : step.undo)
            if (const auto* send = std::get_if<Send>(&action)) std::ranges::for_each(send->to, add);
    return settings;
}

// Anybody can write the key, so its size and depth are limited.
Json record_json(const std::string& text) {
    if (text.size() > largest_record) return nullptr;
    const Json json = parse_json(text);
    return json.is_object() && integer_at(json, "version") == record_version ? json : Json();
}

Json array_at(const Json& object, const char* name) {
    return object.is_object() && object.contains(name) && object[name].is_array() ? object[name] : Json::array();
}

SwitchRecord::Node record_node_at(const Json& object, const char* name) {
    SwitchRecord::Node node;
    if (!object.contains(name) || !object[name].is_object()) return node;
    node.run_id = text_at(object[name], "runId");
    for (const Json& address : array_at(object[name], "addresses"))
        if (address.is_string()) node.addresses.push_back(address.get<std::string>());
    return node;
}

std::string stored_record(InstanceClient& client, const std::string& node) {
    const Answer answer = client.ask_one({node, {{"GET", switch_record_key}}}, record_timeout);
    return answer && !answer->front().is_error() ? answer->front().text : std::string();
}

// An emergency failover has no master to write to. The transaction makes its target writable for this one command; the
// script is needed because a replica refuses to queue a write.
void write_record(InstanceClient& client, const std::string& node, const Words& command) {
    const Answer answer = client.ask_one({node, {command}}, record_timeout);
    if (!answer || !answer->front().is_error() || !answer->front().text.starts_with("READONLY")) return;
    Words script{"EVAL", "return redis.call(ARGV[1], KEYS[1], unpack(ARGV, 2))", "1", command[1], command[0]};
    script.insert(script.end(), command.begin() + 2, command.end());
    (void)client.ask_one({node,
                          {{"MULTI"},
                           {"CONFIG", "SET", "replica-read-only", "no"},
                           std::move(script),
                           {"CONFIG", "SET", "replica-read-only", "yes"},
                           {"EXEC"}}},
                         record_timeout);
}

// False if every node of the plan has the values that the record would restore, so that it is of no more use.
bool has_leftovers(InstanceClient& client, const Plan& plan, const SwitchRecord& record) {
    return std::ranges::any_of(record.settings, [&](const SwitchRecord::Setting& setting) {
        const auto node = std::ranges::find_if(plan.baseline.run_ids,
                                               [&](const auto& one) { return one.second == setting.node.run_id; });
        if (node == plan.baseline.run_ids.end()) return true;
        const Answer answer = client.ask_one({node->first, {{"CONFIG", "GET", setting.name}}}, record_timeout);
        return !answer || answer->front().elements.size() != 2 || answer->front().elements[1].text != setting.before;
    });
}

}  // namespace

bool SwitchRecord::Node::is(const fleet::Node& node, std::string_view its_run_id) const {
    const auto is_listed = [&](const net::HostPort& address) {
        return std::ranges::count(addresses, fmt::format("{}:{}", address.host, address.port)) > 0;
    };
    return (!run_id.empty() && run_id == its_run_id) || is_listed(node.address) ||
           std::ranges::any_of(node.aliases, is_listed);
}

const std::vector<std::string>& temporary_setting_names() {
    static const std::vector<std::string> names{"min-replicas-to-write", "min-replicas-max-lag", "replica-priority"};
    return names;
}

std::string switch_record_text(const Plan& plan, const std::string& connection, const std::string& previous) {
    const Json old = record_json(previous);
    Json inherited = array_at(old, "inherited");
    for (const Json& setting : array_at(old, "settings")) inherited.push_back(setting);
    return Json{{"version", record_version},
                {"connection", connection},
                {"to", record_node_json(plan, plan.to)},
                {"settings", temporary_settings_json(plan)},
                {"inherited", std::move(inherited)}}
        .dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::optional<SwitchRecord> parse_switch_record(const std::string& text) {
    const Json json = record_json(text);
    if (json.is_null()) return std::nullopt;
    SwitchRecord record{printable(text_at(json, "connection")), record_node_at(json, "to"), {}};
    if (!record.connection.starts_with("redisctl:")) return std::nullopt;
    for (const char* list : {"inherited", "settings"})
        for (const Json& one : array_at(json, list))
            if (one.is_object() && parse_int(text_at(one, "before")))
                record.settings.push_back({record_node_at(one, "node"), text_at(one, "name"), text_at(one, "before")});
    return record;
}

std::vector<Leftover> find_leftovers(const fleet::Node& node, std::string_view run_id,
                                     const std::map<std::string, std::string, std::less<>>& settings,
                                     const std::optional<SwitchRecord>& record) {
    static const std::vector<SwitchRecord::Setting> none;
    const std::vector<SwitchRecord::Setting>& recorded = record ? record->settings : none;
    std::vector<Leftover> leftovers;
    for (const std::string& name : temporary_setting_names()) {
        const auto current = settings.find(name);
        if (current == settings.end()) continue;
        const auto known = std::ranges::find_if(
            recorded, [&](const SwitchRecord::Setting& one) { return one.name == name && one.node.is(node, run_id); });
        const bool is_fence =
            name == "min-replicas-to-write" && parse_int(current->second).value_or(0) >= redis::fencing_minimum;
        // A switch changes a priority only to or from 0; any other value was set by the user.
        if (known != recorded.end() && known->before != current->second &&
            (name != "replica-priority" || known->before == "0" || current->second == "0"))
            leftovers.push_back({node.name, name, current->second, known->before});
        else if (is_fence)
            leftovers.push_back({node.name, name, current->second, "0", true});
    }
    return leftovers;
}

void store_switch_record(InstanceClient& client, const std::string& node, const Plan& plan,
                         const std::string& connection) {
    std::string text = stored_record(client, node);
    const std::optional<SwitchRecord> earlier = parse_switch_record(text);
    if (!earlier || earlier->connection != connection)
        text = switch_record_text(plan, connection, earlier && has_leftovers(client, plan, *earlier) ? text : "");
    const std::optional<SwitchRecord> record = parse_switch_record(text);
    Words set{"SET", switch_record_key, text};
    if (!record || record->settings.empty()) {
        if (plan.probe_key.empty() || plan.mode == Mode::emergency) return;
        set.insert(set.end(), {"EX", seconds_without_settings});
    }
    write_record(client, node, set);
}

void remove_switch_record(InstanceClient& client, const std::string& node, const std::string& connection) {
    Json json = record_json(stored_record(client, node));
    if (json.is_null() || text_at(json, "connection") != connection) return;
    json["settings"] = Json::array();
    const Words command = array_at(json, "inherited").empty() ? Words{"DEL", switch_record_key}
                                                              : Words{"SET", switch_record_key, json.dump()};
    write_record(client, node, command);
}

std::optional<SwitchRecord> read_switch_record(InstanceClient& client, const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes)
        if (std::optional<SwitchRecord> record = parse_switch_record(stored_record(client, node))) return record;
    return std::nullopt;
}

bool is_running(InstanceClient& client, const std::vector<std::string>& nodes, const SwitchRecord& record) {
    for (const Answer& answer :
         client.ask_all(nodes, {{"CLIENT", "LIST", "TYPE", "normal"}}, Deadline::after(record_timeout))) {
        const auto clients = answer ? redis::read_client_list(answer->front()) : fail(answer.error());
        if (clients && std::ranges::any_of(*clients, [&](const redis::ConnectedClient& one) {
                return one.name == record.connection && one.idle_seconds.value_or(0) < abandoned_after_seconds;
            }))
            return true;
    }
    return false;
}

}  // namespace redisctl::changes
