#include "restore/target.h"

#include "base/text.h"
#include "changes/lock/host_lock.h"
#include "redis/command_facts.h"
#include "redis/dump_payload.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

namespace redisctl {

namespace {

constexpr Millis one_answer{10'000};
constexpr const char* probe_key = "redisctl:probe";
constexpr std::string_view would_take = "Bad data format";

bool has_command(const redis::Value& command_info) {
    return !command_info.elements.empty() && redis::is_known(command_info.elements.front());
}

KeyCounts keys_of(const redis::InfoFields& info, bool locked) {
    KeyCounts keys;
    for (const auto& [name, count] : redis::keys_by_database(info))
        if (const auto number = parse_int(std::string_view(name).substr(2)))
            keys[static_cast<uint64_t>(*number)] = count;
    if (locked && --keys[0] <= 0) keys.erase(0);
    return keys;
}

// RESP2 gives each library as a flat list of names and values.
std::vector<std::string> library_names(const redis::Value& reply) {
    std::vector<std::string> names;
    for (const redis::Value& library : reply.elements)
        for (size_t i = 0; i + 1 < library.elements.size(); i += 2)
            if (library.elements[i].text == "library_name") names.push_back(library.elements[i + 1].text);
    return names;
}

// The highest of the default 16 databases, because clients are least likely to start using it.
std::optional<uint64_t> find_spare_database(Context& context, const fleet::Node& master, const RestoreTarget& target,
                                            const RestoreFile& file) {
    for (int64_t number = std::min<int64_t>(target.databases.value_or(16), 16) - 1; number > 0; number--) {
        const auto database = static_cast<uint64_t>(number);
        const auto in_file = file.databases.find(database);
        if (target.keys.contains(database) || (in_file != file.databases.end() && in_file->second.live > 0)) continue;
        const fleet::Call call{&master, {{"SELECT", std::to_string(number)}}, {}, true};
        const auto replies = std::move(context.fleet().exec({&call, 1}, Deadline::after(one_answer)).front().replies);
        if (!replies) break;
        if (!replies->front().is_error()) return database;
    }
    return std::nullopt;
}

}  // namespace

int64_t sum_of(const KeyCounts& keys) {
    int64_t sum = 0;
    for (const auto& [number, count] : keys) sum += count;
    return sum;
}

std::optional<int64_t> count_expired(const redis::InfoFields& info) {
    std::optional<int64_t> count = redis::count_of(info, "expired_keys");
    for (const char* fields : {"expired_subkeys", "expired_fields"})  // Redis, Valkey
        if (count) *count += redis::count_of(info, fields).value_or(0);
    return count;
}

Result<RestoreTarget> ask_restore_target(Context& context, const fleet::Node& master, const RestoreFile& file) {
    const uint64_t highest = file.highest_database();
    const std::string& name = file.first_key.empty() ? std::string(probe_key) : file.first_key;
    TRY_ASSIGN(const Holding holding, std::move(ask_holdings(context, {&master}).front()));
    RestoreTarget target;
    target.payloads = payload_types(file.types, file.facts.version, {holding.view.server, holding.view.version});
    const std::vector<redis::Request> requests{
        {"TIME"},
        {"CONFIG", "GET", "client-query-buffer-limit"},
        {"CONFIG", "GET", "databases"},
        {"CONFIG", "GET", "proto-max-bulk-len"},
        {"CONFIG", "GET", "save"},
        {"COMMAND", "INFO", "flushall", "scan", "unlink"},
        {"COMMAND", "INFO", "function"},
        {"FUNCTION", "LIST"},
        {"MODULE", "LIST"},
        {"SELECT", std::to_string(highest)},
        {"RESTORE", name, "0", redis::hollow_payload(target.payloads.format), "REPLACE", "ABSTTL"}};
    // On a connection of its own, because a database is chosen there.
    const fleet::Call call{&master, requests, {}, true};
    const int64_t asked = clock_ms();
    TRY_ASSIGN(const auto replies, context.fleet().exec({&call, 1}, Deadline::after(one_answer)).front().replies);
    const redis::InfoFields& info = holding.info;
    target.run_id = holding.view.run_id;
    target.replid = redis::text_of(info, "master_replid");
    target.replid2 = redis::text_of(info, "master_replid2");
    target.version = fmt::format("{} {}", holding.view.server, holding.view.version);
    target.keys = holding.keys;
    target.record = holding.record;
    target.used_memory = redis::count_of(info, "used_memory");
    target.expired_keys = count_expired(info);
    target.aof = redis::flag_of(info, "aof_enabled");
    if (replies[0].elements.size() == 2)
        if (const auto seconds = parse_int(replies[0].elements[0].text))
            target.clock_ahead_ms = *seconds * 1000 - asked;
    // Both clocks show whole seconds to each other.
    if (std::abs(target.clock_ahead_ms) < 2'000) target.clock_ahead_ms = 0;
    target.databases = parse_int(redis::config_get_value(replies[2]));
    target.max_bulk_bytes = parse_int(redis::config_get_value(replies[3]));
    target.max_query_bytes = parse_int(redis::config_get_value(replies[1]));
    target.saves = !redis::config_get_value(replies[4]).empty();
    // If COMMAND is denied, FLUSHALL is tried: its failure deletes nothing.
    target.has_flush = replies[5].is_error() || has_command(replies[5]);
    const std::vector<redis::Value>& known = replies[5].elements;
    target.has_scan_and_unlink = known.size() == 3 && redis::is_known(known[1]) && redis::is_known(known[2]);
    target.has_functions = has_command(replies[6]) || !replies[7].is_error();
    if (!replies[7].is_error()) target.functions = library_names(replies[7]);
    if (!replies[8].is_error()) target.modules = replies[8].elements.size();
    if (replies[9].is_error()) target.select_said = redis::reply_error(replies[9], "SELECT");
    if (replies[10].is_error() && replies[10].text.find(would_take) == std::string::npos)
        target.restore_said = redis::reply_error(replies[10], "RESTORE");
    target.spare_database = find_spare_database(context, master, target, file);
    return target;
}

std::vector<Result<Holding>> ask_holdings(Context& context, const std::vector<const fleet::Node*>& nodes) {
    std::vector<redis::Request> requests = redis::node_view_requests();
    requests[2] = {"INFO"};  // instead of one section, so that the offset and the key counts are of the same moment
    requests.push_back({"EXISTS", changes::lock_key});
    std::vector<fleet::Call> calls;
    for (const fleet::Node* node : nodes) calls.push_back({node, requests});
    std::vector<Result<Holding>> holdings;
    for (const fleet::Outcome& outcome : context.fleet().exec(calls, Deadline::after(one_answer))) {
        holdings.push_back([&]() -> Result<Holding> {
            TRY(outcome.replies);
            const std::vector<redis::Value>& replies = *outcome.replies;
            Holding holding;
            TRY_ASSIGN(holding.view, redis::parse_node_view({replies.begin(), std::prev(replies.end())}));
            TRY_ASSIGN(holding.info, redis::read_info(replies[2], "server"));
            holding.keys = keys_of(holding.info, replies.back().integer == 1);
            holding.record = read_restore_record(context, *nodes[holdings.size()], holding.view);
            if (holding.record) holding.keys.erase(holding.record->database);
            return holding;
        }());
    }
    return holdings;
}

}  // namespace redisctl
