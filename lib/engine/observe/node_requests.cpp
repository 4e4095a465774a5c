#include "observe/node_requests.h"

#include "base/text.h"
#include "changes/lock/lock.h"
#include "model/addresses.h"
#include "model/replication.h"
#include "net/endpoint.h"
#include "redis/acl.h"
#include "redis/client_list.h"
#include "redis/command_facts.h"
#include "redis/reply_error.h"
#include "redis/sensitive.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::observe {

namespace {

using model::Ability;
using model::at_least;
using model::Connections;
using redis::Request;
using redis::Value;

// A command that a switch sends: its key in NodeState::abilities, and a harmless form for ACL DRYRUN, which checks the
// arguments too.
struct Needed {
    std::string_view key;
    std::vector<std::string> example;
};
const std::vector<Needed>& needed() {
    static const std::vector<Needed> list = {
        {"failover", {"FAILOVER", "ABORT"}},
        {"replicaof", {"REPLICAOF", "NO", "ONE"}},
        {"replconf", {"REPLCONF", "GETACK", "*"}},
        {"psync", {"PSYNC", "?", "-1"}},
        {"config|set", {"CONFIG", "SET", "min-replicas-to-write", "0"}},
        {"client|kill", {"CLIENT", "KILL", "TYPE", "normal"}},
        {"client|pause", {"CLIENT", "PAUSE", "1", "WRITE"}},
        {"multi", {"MULTI"}},
        {"exec", {"EXEC"}},
        {"wait", {"WAIT", "1", "1"}},
        {"set", {"SET", "redisctl:probe:0", "1", "EX", "600"}},
        {"slaveof", {"SLAVEOF", "NO", "ONE"}},  // the name that Sentinels use
    };
    return list;
}

// The commands that a Sentinel sends in a failover (redis src/sentinel.c sentinelSendSlaveOf), and in Valkey 9's
// coordinated failover (valkey src/sentinel.c sentinelFailoverSendFailover).
const std::vector<Needed>& needed_by_sentinels() {
    static const std::vector<Needed> list = {
        {"multi", {"MULTI"}},
        {"slaveof", {"SLAVEOF", "NO", "ONE"}},
        {"config|rewrite", {"CONFIG", "REWRITE"}},
        {"client|kill", {"CLIENT", "KILL", "TYPE", "normal"}},
        {"exec", {"EXEC"}},
        {"failover", {"FAILOVER", "ABORT"}},
        {"client|pause", {"CLIENT", "PAUSE", "1", "WRITE"}},
        {"client|unpause", {"CLIENT", "UNPAUSE"}},
    };
    return list;
}

// The index of each reply. inspection_requests() ends before `role`.
namespace reply_to {
enum : size_t {
    info,
    config,
    users,
    denials,
    clients,
    modules,
    whoami,
    save_delay,
    role,
    commands,
    module_info,
    listeners,
    count,
};
}  // namespace reply_to

Request command_info_request() {
    Request request = {"COMMAND", "INFO"};
    for (const Needed& one : needed()) request.push_back(one.example.front());
    return request;
}

// The reply to an INFO of all sections replaces the replies for single sections.
Result<redis::NodeView> read_view(const Value& all, const Value& role) {
    return redis::parse_node_view({all, all, all, role});
}

// Searches redisctl's own abilities. A command is renamed together with its subcommands.
std::map<std::string, Ability, std::less<>>::const_iterator of_same_command(const NodeState& node, const Needed& one) {
    const std::string_view command = one.key.substr(0, one.key.find('|'));
    return std::ranges::find_if(node.abilities, [&](const auto& ability) {
        return std::string_view(ability.first).substr(0, ability.first.find('|')) == command;
    });
}

void read_allowed_commands(const Value& reply, NodeState& node) {
    const auto commands = reply.as_array();
    if (!commands || (*commands)->size() != needed().size()) return;  // every ability is unknown
    const bool predates_acl = at_least(redis::text_of(node.info, "redis_version"), "6.0") == false;
    const Ability known = predates_acl ? Ability::yes : Ability::unknown;
    for (size_t i = 0; i < needed().size(); i++) {
        const Value& command = (**commands)[i];
        const std::string key(needed()[i].key);
        node.abilities[key] = command.is_nil() ? Ability::missing : known;
        node.categories[key] = read_command_entry(command).categories;
    }
    for (const Needed& one : needed_by_sentinels())
        if (of_same_command(node, one)->second == Ability::missing)
            node.sentinel_abilities[std::string(one.key)] = Ability::missing;
}

Result<std::vector<std::string>> writing_modules(const NodeState& node, const Value& statistics) {
    if (!node.modules) return fail(node.modules.error());
    std::vector<std::string> names(node.modules->begin(), node.modules->end());
    const auto text = statistics.as_text();
    if (!text) return names;
    // A write during a pause crashes the server. Of the modules that come with Redis 8, two write outside a client's
    // command: vectorset from the thread of VADD … CAS, and search when a temporary index expires.
    const std::string lines = lower(*text);
    if (lines.find("cmdstat_vadd:") == std::string::npos) std::erase(names, "vectorset");
    if (node.view->server != "redis" || at_least(node.view->version, "8.0") != true) return names;
    if (lines.find("search_number_of_indexes:0\r") != std::string::npos) std::erase(names, "search");
    for (const char* name : {"bf", "timeseries", "ReJSON"}) std::erase(names, name);
    return names;
}

Result<Connections> read_connections(const NodeState& node, const Value& listeners, std::string_view own_name) {
    if (!node.clients) return fail(node.clients.error());
    Connections found;
    for (const redis::ConnectedClient& client : *node.clients) {
        if (client.type != "normal") continue;
        if (!found.local_address)
            if (const auto local = net::parse_host_port(client.local_address, 0);
                local && local->port != 0 && !model::is_loopback(local->host))
                found.local_address = *local;
        if (client.name.starts_with("sentinel-")) {
            found.sentinels.push_back(printable(client.name));
            if (!client.user.empty()) found.sentinel_users.push_back(printable(client.user));
        } else if (names_operation(client.name) && client.name != own_name &&
                   // The server keeps the connections of a vanished machine for a quarter of an hour.
                   Millis(1000 * client.idle_seconds.value_or(0)) < changes::lock_lifetime)
            found.operations.push_back(client.name);
    }
    for (auto* names : {&found.operations, &found.sentinels, &found.sentinel_users}) {
        std::sort(names->begin(), names->end());
        names->erase(std::unique(names->begin(), names->end()), names->end());
    }
    if (const auto pair = listeners.as_array(); pair && (*pair)->size() == 2)
        if (const auto count = (**pair)[1].as_integer()) found.listeners = *count;
    return found;
}

void read_settings(const std::vector<Value>& replies, ProcessState& process) {
    process.settings = redis::read_pairs(replies[reply_to::config], "CONFIG GET");
    if (!process.settings) return;
    if (auto hidden = redis::read_pairs(replies[reply_to::save_delay], "CONFIG GET")) process.settings->merge(*hidden);
    process.link_password =
        Secret(process.setting("masterauth").value_or("") + process.setting("sentinel-pass").value_or(""));
    std::erase_if(*process.settings, [](const auto& setting) { return redis::is_secret_parameter(setting.first); });
}

bool has_dry_run(const NodeState& node) {
    return at_least(redis::text_of(node.info, "redis_version"), "7.0") == true;
}

// The command rules from ACL GETUSER: "-@all +info"; nullopt if the reply has none.
std::optional<std::string> rules_of(const Value& user) {
    const auto fields = user.as_array();
    if (!fields) return std::nullopt;
    for (size_t i = 0; i + 1 < (*fields)->size(); i += 2)
        if ((**fields)[i].text == "commands") return (**fields)[i + 1].text;
    return std::nullopt;
}

void read_rules(const Value& user, NodeState& node) {
    const std::optional<std::string> rules = rules_of(user);
    if (!rules) return;
    for (auto& [key, can] : node.abilities)
        if (can == Ability::unknown)
            can = redis::rules_permit(*rules, key, node.categories[key]) ? Ability::yes : Ability::denied;
}

// Every user needs the permission.
void take_for_sentinels(NodeState& node, const Needed& one, Ability said) {
    const auto [can, first] = node.sentinel_abilities.try_emplace(std::string(one.key), Ability::yes);
    if (said != Ability::yes && can->second != Ability::missing) can->second = said;
}

void read_sentinel_rules(const Value& user, NodeState& node) {
    const std::optional<std::string> rules = rules_of(user);
    if (!rules) return;
    for (const Needed& one : needed_by_sentinels()) {
        const auto& categories = node.categories[of_same_command(node, one)->first];
        take_for_sentinels(node, one,
                           redis::rules_permit(*rules, one.key, categories) ? Ability::yes : Ability::denied);
    }
}

Request dry_run(const std::string& user, const Needed& one) {
    Request question = {"ACL", "DRYRUN", user};
    question.insert(question.end(), one.example.begin(), one.example.end());
    return question;
}

Ability said_by(const Value& reply) {
    if (reply.type == Value::Type::status && reply.text == "OK") return Ability::yes;
    // A sentence: "This user has no permissions to …"
    return reply.is_error() ? Ability::unknown : Ability::denied;
}

const std::vector<std::string>& sentinel_users(const NodeState& node) {
    static const std::vector<std::string> none;
    return node.connections ? node.connections->sentinel_users : none;
}

bool is_unrestricted(const redis::AclUsers& users, const std::string& name) {
    const auto user = users.find(name);
    if (user == users.end() || user->second.selectors.empty()) return false;
    const redis::AclSelector& rules = user->second.selectors.front();
    return trim(rules.commands) == "+@all" && rules.keys.contains("~*");
}

// If ACL LIST shows that redisctl and the Sentinels may run everything, the server need not be asked for each command.
void allow_unrestricted_users(NodeState& node) {
    const auto& users = node.users;
    if (!users || node.abilities.empty() || !is_unrestricted(*users, node.own_user)) return;
    for (const std::string& name : sentinel_users(node))
        if (!is_unrestricted(*users, name)) return;
    for (auto& [command, can] : node.abilities)
        if (can == Ability::unknown) can = Ability::yes;
    if (sentinel_users(node).empty()) return;
    for (const Needed& one : needed_by_sentinels()) take_for_sentinels(node, one, Ability::yes);
}

}  // namespace

// [name, arity, [flag…], first key, last key, step, [category…], …]
model::CommandEntry read_command_entry(const Value& entry) {
    model::CommandEntry command;
    command.exists = redis::is_known(entry);
    if (entry.elements.size() > 2) {
        command.writes = std::ranges::count(entry.elements[2].elements, "write", &Value::text) > 0;
        command.is_admin = std::ranges::count(entry.elements[2].elements, "admin", &Value::text) > 0;
    }
    if (entry.elements.size() > 6)
        for (const Value& category : entry.elements[6].elements) command.categories.push_back(lower(category.text));
    return command;
}

Result<std::set<std::string>> read_module_names(const Value& reply) {
    if (reply.is_error()) return fail(redis::reply_error(reply, "MODULE LIST"));
    TRY_ASSIGN(const auto* list, reply.as_array());
    std::set<std::string> names;
    for (const Value& module : *list) {
        std::map<std::string, std::string> fields;
        for (size_t i = 0; i + 1 < module.elements.size(); i += 2)
            fields[module.elements[i].text] = module.elements[i + 1].text;
        // Valkey 9's script engine is a part of the server: it has no data, and writes only for a client.
        if (fields["name"] != "lua" || fields["path"] != "lua") names.insert(printable(fields["name"]));
    }
    return names;
}

std::vector<Request> inspection_requests(fleet::NodeKind kind) {
    std::vector<Request> requests{
        {"INFO", "all"},    {"CONFIG", "GET", "*"},
        {"ACL", "LIST"},    {"ACL", "LOG"},
        {"CLIENT", "LIST"}, {"MODULE", "LIST"},
        {"ACL", "WHOAMI"},  {"CONFIG", "GET", "rdb-key-save-delay"},  // from 7.0 on, no pattern matches it
    };
    if (kind != fleet::NodeKind::sentinel) return requests;
    requests[reply_to::config] = {"SENTINEL", "CONFIG", "GET", "*"};
    requests[reply_to::modules] = {"PING"};
    requests[reply_to::save_delay] = {"PING"};
    return requests;
}

Result<void> read_inspection(const std::vector<Value>& replies, ProcessState& process) {
    TRY_ASSIGN(process.info, redis::read_info(replies[reply_to::info], "server"));
    process.info_before = process.info;
    read_settings(replies, process);
    if (!replies[reply_to::whoami].is_error()) process.own_user = replies[reply_to::whoami].text;
    process.users = redis::read_acl_users(replies[reply_to::users]);
    process.denials = redis::read_acl_log(replies[reply_to::denials]);
    process.clients = redis::read_client_list(replies[reply_to::clients]);
    process.modules = read_module_names(replies[reply_to::modules]);
    process.is_inspected = true;
    return {};
}

std::vector<Request> detail_requests() {
    std::vector<Request> requests = inspection_requests(fleet::NodeKind::redis);
    requests.push_back({"ROLE"});
    requests.push_back(command_info_request());
    requests.push_back({"INFO", "everything"});
    requests.push_back({"PUBSUB", "NUMSUB", "__sentinel__:hello"});
    return requests;
}

Result<void> read_node_details(const std::vector<Value>& replies, std::string_view own_name, NodeState& node) {
    constexpr size_t expected = reply_to::count;
    if (replies.size() != expected)
        return fail(ErrorCode::protocol,
                    fmt::format("the node sent {} replies to {} requests", replies.size(), expected));
    TRY_ASSIGN(redis::NodeView view, read_view(replies[reply_to::info], replies[reply_to::role]));
    TRY(read_inspection(replies, node));
    update_view(node, std::move(view));
    read_allowed_commands(replies[reply_to::commands], node);
    node.writing_modules = writing_modules(node, replies[reply_to::module_info]);
    node.connections = read_connections(node, replies[reply_to::listeners], own_name);
    allow_unrestricted_users(node);
    return {};
}

std::vector<Request> permission_questions(const NodeState& node) {
    const auto is_unknown = [](const auto& entry) { return entry.second == Ability::unknown; };
    if (!node.view || node.own_user.empty() || std::ranges::none_of(node.abilities, is_unknown)) return {};
    std::vector<Request> questions;
    if (!has_dry_run(node)) {
        questions.push_back({"ACL", "GETUSER", node.own_user});
        for (const std::string& user : sentinel_users(node)) questions.push_back({"ACL", "GETUSER", user});
        return questions;
    }
    for (const Needed& one : needed())
        if (ability(node, one.key) != Ability::missing) questions.push_back(dry_run(node.own_user, one));
    for (const std::string& user : sentinel_users(node))
        for (const Needed& one : needed_by_sentinels()) questions.push_back(dry_run(user, one));
    return questions;
}

void read_permissions(const std::vector<Value>& replies, NodeState& node) {
    if (replies.empty()) return;
    if (!has_dry_run(node)) {
        read_rules(replies.front(), node);
        for (size_t i = 1; i < replies.size(); i++) read_sentinel_rules(replies[i], node);
        return;
    }
    size_t next = 0;
    for (const Needed& one : needed()) {
        Ability& can = node.abilities[std::string(one.key)];
        if (can == Ability::missing || next == replies.size()) continue;
        const Ability said = said_by(replies[next++]);
        if (said != Ability::unknown) can = said;
    }
    for (size_t i = 0; i < sentinel_users(node).size(); i++)
        for (const Needed& one : needed_by_sentinels()) {
            if (next == replies.size()) return;
            take_for_sentinels(node, one, said_by(replies[next++]));
        }
}

std::vector<Request> last_questions() {
    return {{"INFO", "all"}, {"ROLE"}};
}

Result<redis::NodeView> read_last(const std::vector<Value>& replies, NodeState& node) {
    if (replies.size() != 2)
        return fail(ErrorCode::protocol, "expected two replies from the node, one to INFO and one to ROLE");
    TRY_ASSIGN(redis::NodeView view, read_view(replies[0], replies[1]));
    TRY_ASSIGN(redis::InfoFields info, redis::read_info(replies[0], "server"));
    node.info = std::move(info);
    return view;
}

bool names_operation(std::string_view client_name) {
    constexpr std::string_view ours = "redisctl:";
    if (!client_name.starts_with(ours)) return false;
    const std::string_view id = client_name.substr(ours.size());
    return id.size() == 12 && id.find_first_not_of("0123456789abcdef") == id.npos;
}

}  // namespace redisctl::observe
