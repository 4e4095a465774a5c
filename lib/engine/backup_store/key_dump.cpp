#include "backup_store/key_dump.h"

#include "backup_store/backup_receive.h"
#include "backup_store/transfer_progress.h"
#include "base/text.h"
#include "model/surviving_data.h"
#include "redis/crc64.h"
#include "redis/dump_payload.h"
#include "redis/keyspace.h"
#include "redis/rdb_reader.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

// redis src/rdb.h
constexpr char rdb_expiry_opcode = '\xfc', rdb_select_opcode = '\xfe', rdb_end_opcode = '\xff';
constexpr char rdb_32_bit_length = '\x80';
constexpr int first_valkey_format = 80;

std::string rdb_length(uint64_t length) {
    std::string bytes(1, rdb_32_bit_length);
    for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(length >> shift);
    return bytes;
}

std::string rdb_little_endian(uint64_t number) {
    std::string bytes;
    for (int shift = 0; shift < 64; shift += 8) bytes += static_cast<char>(number >> shift);
    return bytes;
}

class KeyDump {
  public:
    KeyDump(Context& context, const BackupSource& source, const fleet::Waiting& waiting, storage::FileWriter& file)
        : context_(context),
          source_(source),
          waiting_(waiting),
          file_(file),
          progress_(context.messages(), source.node->name, std::nullopt,
                    static_cast<uint64_t>(redis::key_count(*source.state->view))) {}

    Result<redis::RdbFacts> run() {
        context_.fleet().keep_connections();
        for (const auto& [database, counts] : source_.state->view->data->databases)
            TRY(add_database(database.substr(2)));
        if (bytes_ == 0)
            return fail(ErrorCode::conflict, fmt::format("all keys of {} have expired", source_.node->name));
        TRY(add_functions());
        TRY(check_unchanged());
        TRY(write(std::string(1, rdb_end_opcode)));
        TRY(write(rdb_little_endian(checksum_)));
        return reader_.finish();
    }

  private:
    // Every batch selects its database, because a closed connection is replaced silently.
    Result<std::vector<redis::Value>> ask(const std::string& database, std::vector<redis::Request> requests) {
        requests.insert(requests.begin(), {"SELECT", database});
        const fleet::Call call{source_.node, requests};
        TRY_ASSIGN(std::vector<redis::Value> replies,
                   std::move(context_.fleet().exec({&call, 1}, waiting_.now()).front().replies));
        for (size_t i = 0; i < replies.size(); i++)
            if (replies[i].is_error()) return fail(redis::reply_error(replies[i], requests[i].front()));
        replies.erase(replies.begin());
        return replies;
    }

    Result<void> write(std::string_view bytes) {
        checksum_ = redis::crc64(checksum_, bytes);
        bytes_ += bytes.size();
        TRY(reader_.feed(bytes));
        return file_.write(bytes);
    }

    // The payload without its footer. The first one also tells the RDB format, which the header needs.
    Result<std::string_view> open_payload(std::string_view payload) {
        if (payload.size() < redis::DumpPayload::footer_size)
            return fail(ErrorCode::protocol, "the reply to DUMP is too short");
        const size_t footer = payload.size() - redis::DumpPayload::footer_size;
        const int format = static_cast<unsigned char>(payload[footer]);
        if (bytes_ == 0)
            TRY(write(format >= first_valkey_format ? fmt::format("VALKEY{:03}", format)
                                                    : fmt::format("REDIS{:04}", format)));
        return payload.substr(0, footer);
    }

    Result<void> add_database(const std::string& database) {
        std::unordered_set<size_t> seen;  // SCAN may repeat a key, which would make the RDB unloadable
        bool is_selected = false;
        std::string cursor = "0";
        do {
            TRY_ASSIGN(const auto scanned, ask(database, {{"SCAN", cursor, "COUNT", "100"}}));
            const std::vector<redis::Value>& page = scanned.front().elements;
            if (page.size() != 2) return fail(ErrorCode::protocol, "the reply to SCAN is malformed");
            cursor = page[0].text;
            std::vector<std::string> keys;
            for (const redis::Value& key : page[1].elements)
                if (seen.insert(std::hash<std::string>()(key.text)).second) keys.push_back(key.text);
            TRY(add_keys(database, keys, is_selected));
            progress_.show(bytes_, reader_.keys());
        } while (cursor != "0");
        return {};
    }

    Result<void> add_keys(const std::string& database, const std::vector<std::string>& keys, bool& is_selected) {
        std::vector<redis::Request> requests;
        for (const std::string& key : keys) requests.insert(requests.end(), {{"TIME"}, {"PTTL", key}, {"DUMP", key}});
        TRY_ASSIGN(const auto replies, ask(database, std::move(requests)));
        for (size_t i = 0; i < keys.size(); i++) {
            const redis::Value& payload = replies[3 * i + 2];
            if (payload.is_nil()) continue;  // expired
            TRY_ASSIGN(const std::string_view value, open_payload(payload.text));
            std::string head;
            if (!std::exchange(is_selected, true))
                head = rdb_select_opcode + rdb_length(static_cast<uint64_t>(parse_int(database).value_or(0)));
            if (const int64_t ttl = replies[3 * i + 1].integer; ttl >= 0) {
                TRY_ASSIGN(const int64_t now, milliseconds_of(replies[3 * i]));
                head += rdb_expiry_opcode + rdb_little_endian(static_cast<uint64_t>(now + ttl));
            }
            head += std::string(value.substr(0, 1)) + rdb_length(keys[i].size()) + keys[i];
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

    // Functions exist from Redis 7.0 on. Their payload is a sequence of RDB records.
    Result<void> add_functions() {
        if (parse_int(split(source_.state->view->version, '.').front()) < 7) return {};
        TRY_ASSIGN(const auto replies, ask("0", {{"FUNCTION", "DUMP"}}));
        TRY_ASSIGN(const std::string_view records, open_payload(replies.front().text));
        return write(records);
    }

    Result<void> check_unchanged() {
        const redis::NodeView& before = *source_.state->view;
        TRY_ASSIGN(const redis::NodeView now, ask_node_view(context_, *source_.node));
        if (now.run_id == before.run_id && now.replid == before.replid && now.applied_offset == before.applied_offset)
            return {};
        return fail(ErrorCode::conflict, fmt::format("the data of {} changed during the backup", source_.node->name),
                    "it was restarted, promoted or reconnected", "run the command again");
    }

    Context& context_;
    const BackupSource& source_;
    const fleet::Waiting& waiting_;
    storage::FileWriter& file_;
    TransferProgress progress_;
    redis::RdbReader reader_;
    uint64_t checksum_ = 0, bytes_ = 0;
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
    TRY_ASSIGN(const redis::RdbFacts facts, KeyDump(context, source, waiting, file).run());
    return finish_rdb(facts, began, file, manifest);
}

}  // namespace redisctl
