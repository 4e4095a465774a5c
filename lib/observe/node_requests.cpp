#include "observe/node_requests.h"

#include "base/text.h"
#include "changes/lock/lock.h"
#include "net/endpoint.h"
#include "redis/acl.h"
#include "redis/client_list.h"
#include "redis/command_facts.h"
#include "redis/reply_error.h"
#include "redis/sensitive.h"
#include "topology/addresses.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::observe {

namespace {

using failover::Ability;
using failover::at_least;
using failover::Company;
using failover::NodeFacts;
using failover::Settings;
using redis::Request;
using redis::Value;

// A command that a switch sends: as Facts call it, and a harmless form for ACL DRYRUN, which checks the arguments too.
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
        {"slaveof", {"SLAVEOF", "NO", "ONE"}},  // by that name Sentinels call it
    };
    return list;
}

// What a Sentinel sends to a node in a failover (redis src/sentinel.c sentinelSendSlaveOf), and one of Valkey 9 to the
// master for a coordinated one (valkey src/sentinel.c sentinelFailoverSendFailover).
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

// An INFO of all sections answers as each of its sections would.
Result<redis::NodeView> read_view(const Value& all, const Value& role) {
    return redis::parse_node_view({all, all, all, role});
}

// Of our own list; what has subcommands is renamed as a whole.
std::map<std::string, Ability, std::less<>>::const_iterator of_same_command(const NodeFacts& facts, const Needed& one) {
    const std::string_view command = one.key.substr(0, one.key.find('|'));
    return std::ranges::find_if(facts.abilities, [&](const auto& ability) {
        return std::string_view(ability.first).substr(0, ability.first.find('|')) == command;
    });
}

void read_allowed_commands(const Value& reply, NodeFacts& facts) {
    const auto commands = reply.as_array();
    if (!commands || (*commands)->size() != needed().size()) return;  // unknown, all of them
    const bool everybody_may = at_least(redis::text_of(facts.info, "redis_version"), "6.0") == false;
    const Ability known = everybody_may ? Ability::yes : Ability::unknown;
    for (size_t i = 0; i < needed().size(); i++) {
        const Value& command = (**commands)[i];
        const std::string key(needed()[i].key);
        facts.abilities[key] = command.is_nil() ? Ability::missing : known;
        facts.categories[key] = read_command_entry(command).categories;
    }
    for (const Needed& one : needed_by_sentinels())
        if (of_same_command(facts, one)->second == Ability::missing)
            facts.sentinel_abilities[std::string(one.key)] = Ability::missing;
}

Result<std::vector<std::string>> read_modules(const Value& reply, const Value& statistics,
                                              const redis::NodeView& view) {
    TRY_ASSIGN(const std::set<std::string> all, read_module_names(reply));
    std::vector<std::string> names(all.begin(), all.end());
    const auto text = statistics.as_text();
    if (!text) return names;
    // A write during a pause crashes the server. Of the modules that come with Redis 8, two write outside a client's
    // command: vectorset from the thread of VADD … CAS, and search when a temporary index expires.
    const std::string lines = lower(*text);
    if (lines.find("cmdstat_vadd:") == std::string::npos) std::erase(names, "vectorset");
    if (view.server != "redis" || at_least(view.version, "8.0") != true) return names;
    if (lines.find("search_number_of_indexes:0\r") != std::string::npos) std::erase(names, "search");
    for (const char* name : {"bf", "timeseries", "ReJSON"}) std::erase(names, name);
    return names;
}

Result<Company> read_company(const Value& clients, const Value& listeners, std::string_view own_name) {
    TRY_ASSIGN(const std::vector<redis::ConnectedClient> list, redis::read_client_list(clients));
    Company company;
    for (const redis::ConnectedClient& client : list) {
        if (client.type != "normal") continue;
        if (!company.local_address)
            if (const auto local = net::parse_host_port(client.local_address, 0);
                local && local->port != 0 && !topology::is_loopback(local->host))
                company.local_address = *local;
        if (client.name.starts_with("sentinel-")) {
            company.sentinels.push_back(printable(client.name));
            if (!client.user.empty()) company.sentinel_users.push_back(printable(client.user));
        } else if (names_operation(client.name) && client.name != own_name &&
                   // The server keeps the connections of a vanished machine for a quarter of an hour.
                   Millis(1000 * client.idle_seconds.value_or(0)) < changes::lock_lifetime)
            company.operations.push_back(client.name);
    }
    for (auto* names : {&company.operations, &company.sentinels, &company.sentinel_users}) {
        std::sort(names->begin(), names->end());
        names->erase(std::unique(names->begin(), names->end()), names->end());
    }
    if (const auto pair = listeners.as_array(); pair && (*pair)->size() == 2)
        if (const auto count = (**pair)[1].as_integer()) company.listeners = *count;
    return company;
}

bool has_dry_run(const NodeFacts& facts) {
    return at_least(redis::text_of(facts.info, "redis_version"), "7.0") == true;
}

// Of ACL GETUSER: "-@all +info"; nullopt when it was not told.
std::optional<std::string> rules_of(const Value& user) {
    const auto fields = user.as_array();
    if (!fields) return std::nullopt;
    for (size_t i = 0; i + 1 < (*fields)->size(); i += 2)
        if ((**fields)[i].text == "commands") return (**fields)[i + 1].text;
    return std::nullopt;
}

void read_rules(const Value& user, NodeFacts& facts) {
    const std::optional<std::string> rules = rules_of(user);
    if (!rules) return;
    for (auto& [key, can] : facts.abilities)
        if (can == Ability::unknown)
            can = redis::rules_permit(*rules, key, facts.categories[key]) ? Ability::yes : Ability::denied;
}

// All users must be permitted it.
void take_for_sentinels(NodeFacts& facts, const Needed& one, Ability said) {
    const auto [can, first] = facts.sentinel_abilities.try_emplace(std::string(one.key), Ability::yes);
    if (said != Ability::yes && can->second != Ability::missing) can->second = said;
}

void read_sentinel_rules(const Value& user, NodeFacts& facts) {
    const std::optional<std::string> rules = rules_of(user);
    if (!rules) return;
    for (const Needed& one : needed_by_sentinels()) {
        const auto& categories = facts.categories[of_same_command(facts, one)->first];
        take_for_sentinels(facts, one,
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

const std::vector<std::string>& sentinel_users(const NodeFacts& facts) {
    static const std::vector<std::string> none;
    return facts.company ? facts.company->sentinel_users : none;
}

bool is_unrestricted(const redis::AclUsers& users, const std::string& name) {
    const auto user = users.find(name);
    if (user == users.end() || user->second.selectors.empty()) return false;
    const redis::AclSelector& rules = user->second.selectors.front();
    return trim(rules.commands) == "+@all" && rules.keys.contains("~*");
}

// If ACL LIST shows that redisctl and the Sentinels may run everything, the server need not be asked for each command.
void allow_unrestricted_users(const Value& acl_list, NodeFacts& facts) {
    const Result<redis::AclUsers> users = redis::read_acl_users(acl_list);
    if (!users || facts.abilities.empty() || !is_unrestricted(*users, facts.user)) return;
    for (const std::string& name : sentinel_users(facts))
        if (!is_unrestricted(*users, name)) return;
    for (auto& [command, can] : facts.abilities)
        if (can == Ability::unknown) can = Ability::yes;
    if (sentinel_users(facts).empty()) return;
    for (const Needed& one : needed_by_sentinels()) take_for_sentinels(facts, one, Ability::yes);
}

}  // namespace

// [name, arity, [flag…], first key, last key, step, [category…], …]
health::CommandEntry read_command_entry(const Value& entry) {
    health::CommandEntry command;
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

Result<Settings> read_settings(const Value& reply) {
    TRY_ASSIGN(redis::InfoFields values, redis::read_pairs(reply, "CONFIG GET"));
    Secret password(redis::text_of(values, "masterauth") + redis::text_of(values, "sentinel-pass"));
    std::erase_if(values, [](const auto& setting) { return redis::is_secret_parameter(setting.first); });
    return Settings{std::move(values), std::move(password)};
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

Result<health::Inspection> read_inspection(const std::vector<Value>& replies) {
    health::Inspection found;
    TRY_ASSIGN(found.info, redis::read_info(replies[reply_to::info], "server"));
    Settings settings = read_settings(replies[reply_to::config]).value_or(Settings());
    found.settings = std::move(settings.values);
    found.settings.merge(redis::read_pairs(replies[reply_to::save_delay], "CONFIG GET").value_or(redis::InfoFields()));
    found.link_password = std::move(settings.master_password);
    if (!replies[reply_to::whoami].is_error()) found.own_user = replies[reply_to::whoami].text;
    found.users = redis::read_acl_users(replies[reply_to::users]);
    found.denials = redis::read_acl_log(replies[reply_to::denials]);
    found.clients = redis::read_client_list(replies[reply_to::clients]).value_or(std::vector<redis::ConnectedClient>());
    found.modules = read_module_names(replies[reply_to::modules]);
    return found;
}

std::vector<Request> detail_requests() {
    std::vector<Request> requests = inspection_requests(fleet::NodeKind::redis);
    requests.push_back({"ROLE"});
    requests.push_back(command_info_request());
    requests.push_back({"INFO", "everything"});
    requests.push_back({"PUBSUB", "NUMSUB", "__sentinel__:hello"});
    return requests;
}

Result<NodeFacts> read_node_facts(const std::vector<Value>& replies, std::string_view own_name) {
    constexpr size_t expected = reply_to::count;
    if (replies.size() != expected)
        return fail(ErrorCode::protocol,
                    fmt::format("the node sent {} replies to {} requests", replies.size(), expected));
    NodeFacts facts;
    TRY_ASSIGN(facts.view, read_view(replies[reply_to::info], replies[reply_to::role]));
    TRY_ASSIGN(facts.info, redis::read_info(replies[reply_to::info], "server"));
    if (!replies[reply_to::whoami].is_error()) facts.user = replies[reply_to::whoami].text;
    read_allowed_commands(replies[reply_to::commands], facts);
    facts.modules = read_modules(replies[reply_to::modules], replies[reply_to::module_info], *facts.view);
    facts.company = read_company(replies[reply_to::clients], replies[reply_to::listeners], own_name);
    facts.settings = read_settings(replies[reply_to::config]);
    allow_unrestricted_users(replies[reply_to::users], facts);
    return facts;
}

std::vector<Request> permission_questions(const NodeFacts& facts) {
    const auto is_unknown = [](const auto& entry) { return entry.second == Ability::unknown; };
    if (!facts.view || facts.user.empty() || std::ranges::none_of(facts.abilities, is_unknown)) return {};
    std::vector<Request> questions;
    if (!has_dry_run(facts)) {
        questions.push_back({"ACL", "GETUSER", facts.user});
        for (const std::string& user : sentinel_users(facts)) questions.push_back({"ACL", "GETUSER", user});
        return questions;
    }
    for (const Needed& one : needed())
        if (ability(facts, one.key) != Ability::missing) questions.push_back(dry_run(facts.user, one));
    for (const std::string& user : sentinel_users(facts))
        for (const Needed& one : needed_by_sentinels()) questions.push_back(dry_run(user, one));
    return questions;
}

void read_permissions(const std::vector<Value>& replies, NodeFacts& facts) {
    if (replies.empty()) return;
    if (!has_dry_run(facts)) {
        read_rules(replies.front(), facts);
        for (size_t i = 1; i < replies.size(); i++) read_sentinel_rules(replies[i], facts);
        return;
    }
    size_t next = 0;
    for (const Needed& one : needed()) {
        Ability& can = facts.abilities[std::string(one.key)];
        if (can == Ability::missing || next == replies.size()) continue;
        const Ability said = said_by(replies[next++]);
        if (said != Ability::unknown) can = said;
    }
    for (size_t i = 0; i < sentinel_users(facts).size(); i++)
        for (const Needed& one : needed_by_sentinels()) {
            if (next == replies.size()) return;
            take_for_sentinels(facts, one, said_by(replies[next++]));
        }
}

std::vector<Request> last_questions() {
    return {{"INFO"}, {"ROLE"}};
}

Result<redis::NodeView> read_last(const std::vector<Value>& replies, NodeFacts& facts) {
    if (replies.size() != 2)
        return fail(ErrorCode::protocol, "expected two replies from the node, one to INFO and one to ROLE");
    TRY_ASSIGN(redis::NodeView view, read_view(replies[0], replies[1]));
    TRY_ASSIGN(redis::InfoFields info, redis::read_info(replies[0], "server"));
    facts.info_before = std::exchange(facts.info, std::move(info));
    return view;
}

bool names_operation(std::string_view client_name) {
    constexpr std::string_view ours = "redisctl:";
    if (!client_name.starts_with(ours)) return false;
    const std::string_view id = client_name.substr(ours.size());
    return id.size() == 12 && id.find_first_not_of("0123456789abcdef") == id.npos;
}

}  // namespace redisctl::observe
