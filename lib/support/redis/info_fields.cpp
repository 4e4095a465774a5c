#include "redis/info_fields.h"

#include "base/text.h"
#include "redis/reply_error.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl::redis {

namespace {

bool is_in_field_name(char c) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    return is_letter || c == '_' || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '|';
}

}  // namespace

std::map<std::string, std::string, std::less<>> parse_info(std::string_view text) {
    InfoFields fields;
    for (size_t end = 0; !text.empty(); text.remove_prefix(std::min(end + 1, text.size()))) {
        end = std::min(text.find('\n'), text.size());
        const std::string_view line = trim(text.substr(0, end));
        auto colon = line.find(':');
        if (line.starts_with('#') || colon == line.npos || colon == 0) continue;
        auto key = line.substr(0, colon);
        if (std::ranges::all_of(key, is_in_field_name)) fields.emplace(key, line.substr(colon + 1));
    }
    return fields;
}

Result<InfoFields> read_info(const Value& reply, std::string_view section) {
    if (reply.is_error()) return fail(reply_error(reply, "INFO"));
    TRY_ASSIGN(auto text, reply.as_text());
    auto fields = parse_info(text);
    // A section without fields has its title alone: INFO keyspace of a server without keys.
    const bool nothing = trim(text).empty() || (text.starts_with("# ") && trim(text).find('\n') == text.npos);
    if (fields.empty() && (section == "server" || !nothing))
        return fail(ErrorCode::protocol, fmt::format("the reply to INFO {} is not valid", section),
                    fmt::format("it begins with \"{}\"", printable(text.substr(0, 40))));
    return fields;
}

Result<InfoFields> read_pairs(const Value& reply, std::string_view command) {
    if (reply.is_error()) return fail(reply_error(reply, command));
    TRY_ASSIGN(const auto* parts, reply.as_array());
    InfoFields fields;
    for (size_t i = 0; i + 1 < parts->size(); i += 2) {
        TRY_ASSIGN(auto name, (*parts)[i].as_text());
        TRY_ASSIGN(auto value, (*parts)[i + 1].as_text());
        fields.emplace(name, value);
    }
    return fields;
}

InfoFields parse_assignments(std::string_view text, char separator) {
    InfoFields fields;
    for (const std::string_view part : split(text, separator))
        if (const size_t equals = part.find('='); equals != part.npos)
            fields.emplace(part.substr(0, equals), part.substr(equals + 1));
    return fields;
}

std::string config_get_value(const Value& reply) {
    return reply.elements.size() == 2 ? reply.elements[1].text : std::string();
}

std::string text_of(const InfoFields& fields, std::string_view key) {
    auto field = fields.find(key);
    return field == fields.end() ? std::string() : field->second;
}

std::optional<int64_t> count_of(const InfoFields& fields, std::string_view key) {
    const auto field = fields.find(key);
    if (field == fields.end()) return std::nullopt;
    auto number = parse_int(field->second);
    if (number < 0) number.reset();
    return number;
}

std::optional<bool> flag_of(const InfoFields& fields, std::string_view key) {
    auto text = text_of(fields, key);
    if (text == "1") return true;
    if (text == "0") return false;
    return std::nullopt;
}

int64_t statistic_of(const InfoFields& fields, std::string_view key, std::string_view name) {
    return parse_int(text_of(parse_assignments(text_of(fields, key)), name)).value_or(0);
}

std::vector<std::string> commands_run(const InfoFields& fields) {
    constexpr std::string_view prefix = "cmdstat_";
    std::vector<std::string> names;
    for (const auto& [field, value] : fields)
        if (field.starts_with(prefix) && statistic_of(fields, field, "calls") > 0)
            names.push_back(lower(field.substr(prefix.size())));
    return names;
}

std::optional<BufferLimit> replica_buffer_limit(std::string_view setting) {
    const std::vector<std::string_view> words = split(setting, ' ');
    const auto number = [&](size_t i) { return parse_int(words[i]).value_or(0); };
    for (size_t i = 0; i + 3 < words.size(); i++)
        if (words[i] == "slave" || words[i] == "replica")
            return BufferLimit{number(i + 1), number(i + 2), number(i + 3)};
    return std::nullopt;
}

std::optional<DataSummary> data_summary(const InfoFields& fields) {
    const auto offset =
        count_of(fields, text_of(fields, "role") == "master" ? "master_repl_offset" : "slave_repl_offset");
    // An empty keyspace section has no field, so another section shows that this is a whole INFO.
    if (!offset || !fields.contains("keyspace_hits")) return std::nullopt;
    DataSummary data;
    data.history = text_of(fields, "master_replid");
    data.offset = *offset;
    data.failed_commands = count_of(fields, "unexpected_error_replies").value_or(0);
    for (const auto& [database, keys] : keys_by_database(fields))
        data.databases[database] = {keys, statistic_of(fields, database, "expires")};
    return data;
}

std::map<std::string, int64_t> keys_by_database(const InfoFields& keyspace) {
    std::map<std::string, int64_t> keys;
    for (const auto& [name, value] : keyspace)
        if (name.starts_with("db") && value.starts_with("keys="))
            if (const auto count = parse_int(text_of(parse_assignments(value), "keys"))) keys[name] = *count;
    return keys;
}

int64_t count_keys(const InfoFields& keyspace) {
    int64_t count = 0;
    for (const auto& [database, keys] : keys_by_database(keyspace)) count += keys;
    return count;
}

ServerFacts server_facts(const InfoFields& server) {
    ServerFacts facts;
    auto valkey_version = text_of(server, "valkey_version");
    bool is_valkey = !valkey_version.empty() || text_of(server, "server_name") == "valkey";
    facts.server = is_valkey ? "valkey" : "redis";
    facts.version = valkey_version.empty() ? text_of(server, "redis_version") : valkey_version;
    facts.run_id = text_of(server, "run_id");
    // Valkey renamed the field; it says redis_mode only under extended-redis-compatibility.
    facts.mode = text_of(server, "redis_mode");
    if (facts.mode.empty()) facts.mode = text_of(server, "server_mode");
    facts.tcp_port = count_of(server, "tcp_port");
    return facts;
}

}  // namespace redisctl::redis
