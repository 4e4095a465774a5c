#include "backup_store/key_dump.h"

#include "backup_store/backup_receive.h"
#include "backup_store/scan_warnings.h"
#include "backup_store/seen_keys.h"
#include "backup_store/transfer_progress.h"
#include "base/reasons.h"
#include "base/text.h"
#include "model/surviving_data.h"
#include "redis/crc64.h"
#include "redis/dump_payload.h"
#include "redis/info_fields.h"
#include "redis/keyspace.h"
#include "redis/rdb_reader.h"
#include "redis/rdb_types.h"
#include "redis/rdb_version.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

// redis src/rdb.h
constexpr char rdb_function_opcode = '\xf5', rdb_aux_opcode = '\xfa';
constexpr char rdb_expiry_opcode = '\xfc', rdb_select_opcode = '\xfe', rdb_end_opcode = '\xff';
constexpr char rdb_32_bit_length = '\x80';
constexpr int oldest_rdb_format = 9, first_format_with_functions = 10;

// The values of one batch are held in the node's output buffer and here.
constexpr int64_t dump_batch_bytes = 4 << 20;
constexpr int64_t assumed_value_bytes = dump_batch_bytes / 16;  // without MEMORY USAGE

// Short names have the server's own encoding, by which RdbReader recognizes the record of an unfinished restore.
std::string rdb_length(uint64_t length) {
    constexpr uint64_t longest_in_one_byte = 63;
    if (length <= longest_in_one_byte) return {static_cast<char>(length)};
    std::string bytes(1, rdb_32_bit_length);
    for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(length >> shift);
    return bytes;
}

std::string rdb_string(std::string_view text) {
    return rdb_length(text.size()).append(text);
}

std::string rdb_little_endian(uint64_t number) {
    std::string bytes;
    for (int shift = 0; shift < 64; shift += 8) bytes += static_cast<char>(number >> shift);
    return bytes;
}

class KeyDump {
  public:
    // `view`: the node when the dump begins. `scan` is nullptr for a replica whose data does not change.
    KeyDump(Context& context, const BackupSource& source, const redis::NodeView& view, const fleet::Waiting& waiting,
            storage::FileWriter& file, backup::KeyScan* scan)
        : context_(context),
          node_(*source.node),
          view_(view),
          waiting_(waiting),
          file_(file),
          scan_(scan),
          progress_(context.messages(), node_.name, std::nullopt,
                    static_cast<uint64_t>(redis::key_count(*source.state->view))),
          seen_(backup::work_directory(context.environment())) {}

    Result<redis::RdbFacts> run() {
        context_.fleet().keep_connections();
        if (!redis::rdb_version_of({view_.server, view_.version}))
            warn_of_attributes("any attribute of a key other than its value, expiry and BLESS flag",
                               fmt::format("redisctl does not know {} {}", view_.server, printable(view_.version)),
                               "use a newer redisctl");
        TRY(add_databases());
        if (bytes_ == 0 && scan_ == nullptr)
            return fail(ErrorCode::conflict, fmt::format("all keys of {} have expired", node_.name));
        TRY(add_functions());
        TRY(check_unchanged());
        TRY(write_header_once(oldest_rdb_format));
        TRY(write(std::string(1, rdb_end_opcode)));
        TRY(write(rdb_little_endian(checksum_)));
        return reader_.finish();
    }

  private:
    // Every batch selects its database, because a closed connection is replaced silently. It then returns to database
    // 0, which other users of the connection expect. Error replies are values.
    Result<std::vector<redis::Value>> send(std::vector<redis::Request> requests) {
        requests.insert(requests.begin(), {"SELECT", std::to_string(database_)});
        requests.push_back({"SELECT", "0"});
        const fleet::Call call{&node_, std::move(requests)};
        TRY_ASSIGN(std::vector<redis::Value> replies,
                   std::move(context_.fleet().exec({&call, 1}, waiting_.now()).front().replies));
        if (replies.front().is_error()) {
            Error error = redis::reply_error(replies.front(), "SELECT");
            // Without SELECT, every connection is in database 0.
            if (database_ != 0 || !is_command_unavailable(error)) return fail(std::move(error));
        }
        replies.pop_back();
        replies.erase(replies.begin());
        return replies;
    }

    Result<std::vector<redis::Value>> ask(const std::vector<redis::Request>& requests) {
        TRY_ASSIGN(std::vector<redis::Value> replies, send(requests));
        for (size_t i = 0; i < replies.size(); i++)
            if (replies[i].is_error()) return fail(redis::reply_error(replies[i], requests[i].front()));
        return replies;
    }

    Result<void> write(std::string_view bytes) {
        checksum_ = redis::crc64(checksum_, bytes);
        bytes_ += bytes.size();
        TRY(reader_.feed(bytes));
        return file_.write(bytes);
    }

    Result<void> write_header_once(int format) {
        if (bytes_ > 0) return {};
        const bool is_valkey = format >= redis::first_valkey_format;
        TRY(write(is_valkey ? fmt::format("VALKEY{:03}", format) : fmt::format("REDIS{:04}", format)));
        if (scan_ == nullptr) return {};
        return write(rdb_aux_opcode + rdb_string(backup::scan_note) + rdb_string("1"));
    }

    // The payload without its footer. The first one also tells the RDB format, which the header needs.
    Result<std::string_view> open_payload(std::string_view payload) {
        if (payload.size() <= redis::DumpPayload::footer_size)
            return fail(ErrorCode::protocol, "the reply to DUMP is too short");
        const size_t footer = payload.size() - redis::DumpPayload::footer_size;
        TRY(write_header_once(static_cast<unsigned char>(payload[footer])));
        return payload.substr(0, footer);
    }

    Result<void> add_databases() {
        // The observation can be as old as a prompt, and then lack a database.
        TRY_ASSIGN(const auto replies, ask({{"INFO", "keyspace"}, {"INFO", "stats"}}));
        has_blessed_keys_ = redis::count_of(redis::parse_info(replies.back().text), "blessed_keys") > 0;
        TRY_ASSIGN(const auto keyspace, redis::read_info(replies.front(), "keyspace"));
        auto databases = redis::keys_by_database(keyspace);
        databases.try_emplace("db0");  // so that a missing permission also shows on an empty server
        for (const auto& [name, count] : databases) {
            database_ = static_cast<uint64_t>(parse_int(name.substr(2)).value_or(0));
            is_database_written_ = false;
            std::string cursor = "0";
            do {
                TRY_ASSIGN(const std::vector<std::string> keys, next_keys(cursor));
                TRY(add_in_batches(keys));
                progress_.show(bytes_, reader_.keys());
            } while (cursor != "0");
        }
        return {};
    }

    // SCAN may repeat a key, which would make the RDB unloadable.
    Result<std::vector<std::string>> next_keys(std::string& cursor) {
        TRY_ASSIGN(const auto scanned, ask({{"SCAN", cursor, "COUNT", "250"}}));
        const std::vector<redis::Value>& page = scanned.front().elements;
        if (page.size() != 2) return fail(ErrorCode::protocol, "the reply to SCAN is malformed");
        cursor = page[0].text;
        std::vector<std::string> keys;
        for (const redis::Value& key : page[1].elements) {
            TRY_ASSIGN(const bool is_new, seen_.insert(database_, key.text));
            if (is_new) keys.push_back(key.text);
        }
        return keys;
    }

    Result<std::vector<int64_t>> estimate_sizes(std::span<const std::string> keys) {
        std::vector<int64_t> sizes(keys.size(), assumed_value_bytes);
        if (!has_memory_usage_) return sizes;
        std::vector<redis::Request> requests;
        for (const std::string& key : keys) requests.push_back({"MEMORY", "USAGE", key});
        TRY_ASSIGN(const auto replies, send(std::move(requests)));
        has_memory_usage_ = std::ranges::none_of(replies, &redis::Value::is_error);
        if (has_memory_usage_) std::ranges::transform(replies, sizes.begin(), &redis::Value::integer);
        return sizes;
    }

    Result<void> add_in_batches(std::span<const std::string> keys) {
        if (keys.empty()) return {};
        TRY_ASSIGN(const std::vector<int64_t> sizes, estimate_sizes(keys));
        size_t first = 0;
        int64_t bytes = 0;
        for (size_t i = 0; i < keys.size(); i++) {
            if (i > first && bytes + sizes[i] > dump_batch_bytes) {
                TRY(add_keys(keys.subspan(first, i - first)));
                first = i;
                bytes = 0;
            }
            bytes += sizes[i];
        }
        return add_keys(keys.subspan(first));
    }

    void warn_of_attributes(std::string_view what, std::string cause, std::string hint) {
        context_.messages().warn({ErrorCode::conflict, fmt::format("the backup of {} leaves out {}", node_.name, what),
                                  std::move(cause), std::move(hint), "KEY_ATTRIBUTES_LEFT_OUT"});
    }

    // A list for each key; empty unless it is blessed.
    Result<std::vector<redis::Value>> flags_of(std::span<const std::string> keys) {
        if (!has_blessed_keys_) return std::vector<redis::Value>(keys.size());
        std::vector<redis::Request> requests;
        for (const std::string& key : keys) requests.push_back({"BLESS", "GET", key});
        TRY_ASSIGN(std::vector<redis::Value> replies, send(std::move(requests)));
        for (const redis::Value& reply : replies) {
            if (!reply.is_error() || reply.text == "ERR no such key") continue;
            const Error error = redis::reply_error(reply, "BLESS");
            if (!is_command_unavailable(error)) return fail(error);
            warn_of_attributes("which keys are protected from eviction", error.message, "allow BLESS GET");
            has_blessed_keys_ = false;
            break;
        }
        return replies;
    }

    // PTTL follows DUMP, so that a key that is created between the two cannot lose its expiry.
    Result<void> add_keys(std::span<const std::string> keys) {
        constexpr int64_t no_such_key = -2;
        std::vector<redis::Request> requests;
        for (const std::string& key : keys) requests.insert(requests.end(), {{"DUMP", key}, {"TIME"}, {"PTTL", key}});
        TRY_ASSIGN(const auto replies, ask(requests));
        TRY_ASSIGN(const auto flags, flags_of(keys));
        for (size_t i = 0; i < keys.size(); i++) {
            const redis::Value& payload = replies[3 * i];
            const int64_t ttl = replies[3 * i + 2].integer;
            if (payload.is_nil() || ttl == no_such_key) continue;  // expired or deleted
            TRY_ASSIGN(const std::string_view value, open_payload(payload.text));
            std::string head;
            if (!std::exchange(is_database_written_, true)) head = rdb_select_opcode + rdb_length(database_);
            if (ttl >= 0) {
                TRY_ASSIGN(const int64_t now, milliseconds_of(replies[3 * i + 1]));
                head += rdb_expiry_opcode + rdb_little_endian(static_cast<uint64_t>(now + ttl));
            }
            if (!flags[i].elements.empty()) head += static_cast<char>(redis::blessed_opcode);
            head += value.front() + rdb_string(keys[i]);
            TRY(write(head));
            TRY(write(value.substr(1)));
        }
        return {};
    }

    static Result<int64_t> milliseconds_of(const redis::Value& time) {
        if (time.elements.size() != 2) return fail(ErrorCode::protocol, "the reply to TIME is malformed");
        TRY_ASSIGN(const int64_t seconds, time.elements[0].as_integer());
        TRY_ASSIGN(const int64_t microseconds, time.elements[1].as_integer());
        return seconds * 1'000 + microseconds / 1'000;
    }

    // Functions exist from Redis 7.0 on. A restore deletes only those that FUNCTION LIST shows, so with the same
    // command its safety backup has them all.
    Result<void> add_functions() {
        if (parse_int(split(view_.version, '.').front()) < 7) return {};
        TRY_ASSIGN(const auto replies, send({{"FUNCTION", "LIST", "WITHCODE"}}));
        if (replies.front().is_error()) {
            Error error = redis::reply_error(replies.front(), "FUNCTION");
            if (scan_ == nullptr) return fail(std::move(error));
            scan_->functions_not_read = fmt::format("{} ({})", error.message, error.cause);
            return {};
        }
        for (const redis::Value& library : replies.front().elements) {
            TRY_ASSIGN(const std::string_view code, code_of(library));
            TRY(write_header_once(first_format_with_functions));
            TRY(write(rdb_function_opcode + rdb_string(code)));
        }
        return {};
    }

    static Result<std::string_view> code_of(const redis::Value& library) {
        for (size_t i = 0; i + 1 < library.elements.size(); i += 2)
            if (library.elements[i].text == "library_code") return library.elements[i + 1].as_text();
        return fail(ErrorCode::protocol, "the reply to FUNCTION LIST is malformed");
    }

    // A SCAN cursor is valid in one process only, and a replica with another history has other data.
    Result<void> check_unchanged() {
        TRY_ASSIGN(const redis::NodeView now, ask_node_view(context_, node_));
        const bool is_same_node = now.run_id == view_.run_id && now.role == view_.role;
        const bool is_same_history = now.replid == view_.replid;
        const bool is_frozen = is_same_history && now.applied_offset == view_.applied_offset;
        const bool is_current = now.role == redis::Role::master || (is_same_history && now.link_up == true);
        if (is_same_node && (scan_ == nullptr ? is_frozen : is_current)) return {};
        return fail(ErrorCode::conflict, fmt::format("the data of {} changed during the backup", node_.name),
                    "it was restarted, or its role or its link to the master changed", "run the command again");
    }

    Context& context_;
    const fleet::Node& node_;
    const redis::NodeView& view_;
    const fleet::Waiting& waiting_;
    storage::FileWriter& file_;
    backup::KeyScan* scan_;
    TransferProgress progress_;
    backup::SeenKeys seen_;
    redis::RdbReader reader_;
    uint64_t checksum_ = 0, bytes_ = 0, database_ = 0;
    bool is_database_written_ = false, has_memory_usage_ = true, has_blessed_keys_ = false;
};

}  // namespace

bool needs_key_dump(const BackupSource& source) {
    const redis::NodeView& view = *source.state->view;
    return view.role == redis::Role::replica && view.link_up != true && redis::key_count(view) > 0;
}

Result<void> dump_keys_as_rdb(Context& context, const BackupSource& source, const fleet::Waiting& waiting,
                              storage::FileWriter& file, backup::Manifest& manifest) {
    const std::string message = fmt::format("{} has no link to its master, so this backup may lack recent writes ({})",
                                            source.node->name, model::describe_data(*source.state->view));
    context.messages().warn({ErrorCode::conflict, message, "", "", "REPLICA_LINK_DOWN"});
    const TimePoint began = SteadyClock::now();
    manifest.time = rfc3339_now();
    TRY_ASSIGN(const redis::RdbFacts facts,
               KeyDump(context, source, *source.state->view, waiting, file, nullptr).run());
    return finish_rdb(facts, began, file, manifest);
}

bool is_command_unavailable(const Error& error) {
    return error.reason == reasons::unknown_command || error.reason == reasons::noperm;
}

bool is_known_to_refuse_psync(Context& context, const fleet::Node& node) {
    const auto ask_acl = [](const std::vector<redis::Value>& replies) -> std::vector<redis::Request> {
        if (replies.back().is_error()) return {};
        const std::string& user = replies.back().text;
        return {{"ACL", "DRYRUN", user, "PSYNC", "?", "-1"}, {"ACL", "DRYRUN", user, "REPLCONF"}};
    };
    const fleet::Call call{
        .node = &node, .requests = {{"COMMAND", "INFO", "psync", "replconf"}, {"ACL", "WHOAMI"}}, .follow_up = ask_acl};
    const auto replies = context.ask({&call, 1}).front().replies;
    if (!replies) return false;
    const auto is_denial = [](const redis::Value& reply) { return !reply.is_error() && reply.text != "OK"; };
    return std::ranges::any_of(replies->front().elements, &redis::Value::is_nil) ||
           std::ranges::any_of(std::span(*replies).subspan(call.requests.size()), is_denial);
}

Result<void> scan_keys_as_rdb(Context& context, const BackupSource& source, const fleet::Waiting& waiting,
                              storage::FileWriter& file, backup::Manifest& manifest) {
    const TimePoint began = SteadyClock::now();
    manifest.time = rfc3339_now();
    TRY_ASSIGN(const redis::NodeView view, ask_node_view(context, *source.node));
    TRY(record_source(source, view, manifest));
    manifest.replid.clear();
    backup::KeyScan& scan = manifest.scan.emplace();
    TRY_ASSIGN(const redis::RdbFacts facts, KeyDump(context, source, view, waiting, file, &scan).run());
    scan.until = rfc3339_now();
    return finish_rdb(facts, began, file, manifest);
}

}  // namespace redisctl
