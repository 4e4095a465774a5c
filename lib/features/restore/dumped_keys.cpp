#include "restore/dumped_keys.h"

#include "backup_store/aof_copy.h"
#include "base/text.h"
#include "redis/dump_payload.h"
#include "redis/info_fields.h"
#include "redis/rdb_types.h"
#include "redis/rdb_version.h"
#include "redis/reply_error.h"
#include "restore/load_aof.h"
#include "storage/storage.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

// Always the longest form, so that DumpReader knows its size.
std::string rdb_length(uint64_t number) {
    std::string bytes = "\x81";
    for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift);
    return bytes;
}

std::string rdb_string(std::string_view text) {
    return rdb_length(text.size()).append(text);
}

class KeyDumper {
  public:
    KeyDumper(Context& context, const fleet::Node& node, storage::Upload& file, int& format)
        : pipeline_(context.pipeline(node, {Deadline::never(), Millis(60'000)})), file_(file), format_(format) {}

    Result<void> run() {
        TRY_ASSIGN(const auto replies,
                   ask({{"FUNCTION", "LIST", "WITHCODE"}, {"INFO", "keyspace"}, {"INFO", "stats"}}));
        has_blessed_keys_ = redis::count_of(redis::parse_info(replies[2].text), "blessed_keys") > 0;
        for (const redis::Value& library : replies[0].elements)
            for (size_t i = 0; i + 1 < library.elements.size(); i += 2)
                if (library.elements[i].text == "library_code")
                    TRY(file_.write("\xf5" + rdb_string(library.elements[i + 1].text)));
        TRY_ASSIGN(const redis::InfoFields keyspace, redis::read_info(replies[1], "keyspace"));
        for (const auto& [name, keys] : redis::keys_by_database(keyspace)) {
            TRY(file_.write("\xfe" + rdb_length(static_cast<uint64_t>(parse_int(name.substr(2)).value_or(0)))));
            TRY(ask({{"SELECT", name.substr(2)}}));
            std::string cursor = "0";
            do {
                TRY_ASSIGN(const auto page, ask({{"SCAN", cursor, "COUNT", "32"}}));
                if (page[0].elements.size() != 2) return fail(ErrorCode::protocol, "invalid reply to SCAN");
                cursor = page[0].elements[0].text;
                TRY(dump(page[0].elements[1].elements));
            } while (cursor != "0");
        }
        return file_.write("\xff" + std::string(8, '\0'));  // the end mark, and no checksum
    }

  private:
    Result<std::vector<redis::Value>> ask(const std::vector<redis::Request>& requests) {
        for (const redis::Request& request : requests) TRY(pipeline_->put(redis::encode(request)));
        TRY_ASSIGN(std::vector<redis::Value> replies, pipeline_->take(requests.size()));
        for (size_t i = 0; i < requests.size(); i++)
            if (replies[i].is_error()) return fail(redis::reply_error(replies[i], requests[i].front()));
        return replies;
    }

    // A list for each key; empty unless it is blessed.
    Result<std::vector<redis::Value>> flags_of(const std::vector<redis::Value>& keys) {
        if (!has_blessed_keys_) return std::vector<redis::Value>(keys.size());
        // The error for a key that is gone has no elements either.
        for (const redis::Value& key : keys) TRY(pipeline_->put(redis::encode({"BLESS", "GET", key.text})));
        return pipeline_->take(keys.size());
    }

    // SCAN may return a key twice, so each is deleted after its dump.
    Result<void> dump(const std::vector<redis::Value>& keys) {
        TRY_ASSIGN(const auto flags, flags_of(keys));
        std::vector<redis::Request> requests;
        for (const redis::Value& key : keys)
            for (const char* command : {"PEXPIRETIME", "DUMP", "UNLINK"}) requests.push_back({command, key.text});
        TRY_ASSIGN(const auto replies, ask(requests));
        std::string bytes;
        for (size_t i = 0; i < keys.size(); i++) {
            const std::string_view payload = replies[3 * i + 1].text;
            if (payload.size() <= redis::DumpPayload::footer_size) continue;  // the key is gone
            const size_t size = payload.size() - redis::DumpPayload::footer_size;
            format_ = static_cast<uint8_t>(payload[size]) | static_cast<uint8_t>(payload[size + 1]) << 8;
            if (const int64_t expires_at = replies[3 * i].integer; expires_at >= 0) {
                bytes += '\xfc';
                for (int shift = 0; shift < 64; shift += 8) bytes += static_cast<char>(expires_at >> shift);
            }
            if (!flags[i].elements.empty()) bytes += static_cast<char>(redis::blessed_opcode);
            bytes += '\0' + rdb_string(keys[i].text) + rdb_string(payload.substr(0, size));
        }
        return file_.write(bytes);
    }

    const std::unique_ptr<fleet::Pipeline> pipeline_;
    storage::Upload& file_;
    int& format_;
    bool has_blessed_keys_ = false;
};

}  // namespace

Result<DumpedKeys> dump_keys(Context& context, const std::string& rdb, const redis::RdbFacts& facts,
                             const std::string& server) {
    AofLoading loading;
    loading.keeps_expired_keys = false;
    TRY_ASSIGN(loading.program, find_server_program(context.environment(), server, facts.notes));
    TRY_ASSIGN(backup::PrivateFolder folder,
               backup::PrivateFolder::create(backup::work_directory(context.environment()), "redisctl-restore"));
    loading.folder = folder.path();
    backup::AofSet set;  // an RDB is also an AOF without commands
    set.path = rdb;
    TRY(backup::copy_for_server(set, loading.folder));
    TRY_ASSIGN(const auto file, storage::local_storage()->create(loading.folder, "dumps.rdb"));
    TRY(file->write("REDIS0012"));
    DumpedKeys dumped{std::move(folder), loading.folder + "/dumps.rdb", facts.version};
    TRY(with_loaded_server(context, loading, [&](Context& ours, const fleet::Node& node) {
        return KeyDumper(ours, node, *file, dumped.format).run();
    }));
    TRY(file->commit());
    return dumped;
}

Result<void> DumpReader::key(const redis::RdbKey& key) {
    key_ = key;
    head_left_ = rdb_length(0).size() + 1;
    return {};
}

Result<void> DumpReader::value(std::string_view bytes) {
    const size_t of_head = std::min(head_left_, bytes.size());
    head_left_ -= of_head;
    if (of_head > 0 && head_left_ == 0) {
        key_.type = static_cast<uint8_t>(bytes[of_head - 1]);
        if (format_ >= redis::first_valkey_format && key_.type > redis::rdb_type::valkey_expiring_hash)
            key_.unknown_type = std::exchange(key_.type, redis::rdb_type::unknown);
        TRY(next_.key(key_));
    }
    return of_head < bytes.size() ? next_.value(bytes.substr(of_head)) : Result<void>{};
}

}  // namespace redisctl
