// The fields of INFO, read without trust: what is missing, negative or no number is unknown, never 0.
#pragma once

#include "base/result.h"
#include "redis/node_view.h"
#include "redis/value.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::redis {

using InfoFields = std::map<std::string, std::string, std::less<>>;

// The reply to INFO <section>. Errors: an error reply; text that is no INFO (protocol). An empty reply is a section
// that the node does not have: no fields, save for "server", which every node has.
Result<InfoFields> read_info(const Value& reply, std::string_view section);

// A flat list of names and values, as RESP2 has for a map. Errors: an error reply of `command`, protocol.
Result<InfoFields> read_pairs(const Value& reply, std::string_view command);

// "keys=10,expires=2", or a line of CLIENT LIST. A repeated name keeps its first value.
InfoFields parse_assignments(std::string_view text, char separator = ',');

// The value in a reply to CONFIG GET of one parameter; empty for any other reply.
std::string config_get_value(const Value& reply);

std::string text_of(const InfoFields& fields, std::string_view key);              // empty when missing
std::optional<int64_t> count_of(const InfoFields& fields, std::string_view key);  // -1 is how servers say "none"
std::optional<bool> flag_of(const InfoFields& fields, std::string_view key);      // 0 or 1

// One number of a field that has several: statistic_of(fields, "cmdstat_set", "calls"). 0 if it is missing, because
// servers list only what has happened.
int64_t statistic_of(const InfoFields& fields, std::string_view key, std::string_view name);

// The commands that INFO commandstats shows calls of: "set", "config|get".
std::vector<std::string> commands_run(const InfoFields& fields);

struct BufferLimit {
    int64_t hard = 0, soft = 0, soft_seconds = 0;
};
// `setting`: client-output-buffer-limit, "normal 0 0 0 slave 268435456 67108864 60 pubsub …"
std::optional<BufferLimit> replica_buffer_limit(std::string_view setting);

// nullopt unless the fields come from an INFO with the keyspace and a replication offset.
std::optional<DataSummary> data_summary(const InfoFields& fields);

// Keys by database, "db0" → 12, of INFO keyspace, which names only databases that hold some.
std::map<std::string, int64_t> keys_by_database(const InfoFields& keyspace);
int64_t count_keys(const InfoFields& keyspace);  // of all of them

// Who speaks, as INFO server tells it.
struct ServerFacts {
    std::string version, server, run_id, mode;
    std::optional<int64_t> tcp_port;
};
ServerFacts server_facts(const InfoFields& server);

}  // namespace redisctl::redis
