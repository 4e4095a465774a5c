#include "backup_store/aof_copy.h"

#include "backup_store/scan_warnings.h"
#include "base/reasons.h"
#include "base/text.h"
#include "redis/command_stream.h"
#include "redis/rdb_types.h"
#include "redis/rdb_walk.h"
#include "storage/file.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <utility>

namespace redisctl::backup {

namespace {

// Redis' RDB_TYPE_HASH_METADATA and RDB_TYPE_HASH_LISTPACK_EX.
class ExpiringFieldFinder final : public redis::RdbVisitor {
  public:
    Result<void> key(const redis::RdbKey& key) override {
        constexpr uint8_t hash_with_expiry = 24, listpack_with_expiry = 25;
        found_ = found_ || key.type == hash_with_expiry || key.type == listpack_with_expiry;
        return {};
    }
    Result<void> value(std::string_view /*bytes*/) override { return {}; }
    Result<void> value_ends() override { return {}; }
    Result<void> function(std::string_view /*code*/) override { return {}; }

    bool found() const { return found_; }

  private:
    bool found_ = false;
};

bool starts_as_rdb(std::string_view bytes) {
    return bytes.starts_with("REDIS") || bytes.starts_with("VALKEY") ||
           bytes.starts_with(redis::compressed_stream_magic);
}

// Some of the later commands may already be in such a base, and would be applied twice.
Error scanned_base_error(const std::string& path) {
    return {ErrorCode::refused, fmt::format("{} cannot be the base of an AOF", printable(path)),
            "its keys were read one by one, so it is not from one instant", Hint("restore rdb", path),
            "BACKUP_NOT_ONE_INSTANT"};
}

class AofCopy final : private redis::CommandVisitor {
  public:
    AofCopy(const AofSet& set, storage::Consumer write, const AofEnd& end)
        : set_(set), write_(std::move(write)), until_(end.until), before_flush_(end.before_flush) {
        if (set.manifest)
            for (const Part& part : set.manifest->files()) parts_[storage::name_of(part.file)] = part;
    }

    Result<AofContents> run() {
        for (const std::string& path : set_.paths()) {
            if (!stream_.between_commands() || in_transaction_)
                return fail(damaged_aof(set_, "the file before " + printable(path) + " is truncated"));
            const Result<void> copied = copy(path);
            if (base_.notes.contains(scan_note)) return fail(scanned_base_error(path));
            if (has_stopped() && copied) break;
            if (!copied && copied.error().code == ErrorCode::protocol) {
                Error damaged = damaged_aof(set_, copied.error().message + ": " + copied.error().cause);
                if (!copied.error().hint.empty()) damaged.hint = copied.error().hint;
                return fail(std::move(damaged));
            }
            TRY(copied);
        }
        if (written_ == 0 && !contents_.stopped_at_flush) return fail(damaged_aof(set_, "it is empty"));
        if (until_) TRY(check_time());
        if (before_flush_ && !contents_.stopped_at_flush)
            return fail(Error{ErrorCode::refused,
                              fmt::format("{} has no flush {}", printable(set_.path), *before_flush_),
                              fmt::format("its number of FLUSHALL, FLUSHDB and SWAPDB commands is {}", flushes_),
                              Hint("backup list"), "NO_SUCH_FLUSH"});
        // The server decides what to do with a last command that is cut off.
        if (!has_stopped()) TRY(write_(stream_.held()));
        contents_.stopped_at = stopped_at_;
        contents_.is_truncated = !has_stopped() && (in_transaction_ || !stream_.between_commands());
        return contents_;
    }

    uint64_t complete_bytes() const { return complete_; }

  private:
    bool has_stopped() const { return stopped_at_ || contents_.stopped_at_flush; }

    // A file is an RDB, commands, or both. An RDB with unknown contents is copied to the end of its file.
    Result<void> copy(const std::string& path) {
        std::optional<redis::rdb::Walk> rdb;
        uint64_t offset = 0;
        const auto parse = [&](std::string_view chunk) -> Result<void> {
            if (offset == 0 && starts_as_rdb(chunk)) rdb.emplace(base_, &base_fields_);
            if (rdb && rdb->going()) TRY(rdb->feed(chunk));
            // A checksum follows the end mark.
            const uint64_t rdb_end = !rdb ? 0 : rdb->ended() ? rdb->walked() + sizeof(uint64_t) : UINT64_MAX;
            const size_t of_rdb = std::clamp<uint64_t>(rdb_end, offset, offset + chunk.size()) - offset;
            offset += chunk.size();
            buffer_ = chunk.substr(0, of_rdb);
            if (of_rdb > 0) complete_ = written_ + of_rdb;
            Result<void> parsed = stream_.feed(chunk.substr(of_rdb));
            TRY(write_(buffer_));
            written_ += buffer_.size();
            return parsed;
        };
        // With a manifest, the file is read to its end in any case, to compare the very bytes that were copied with the
        // manifest.
        Result<void> parsed;
        TRY_ASSIGN(const storage::FileRead file,
                   storage::read_file(*set_.source.store, path, *set_.source.passphrase, [&](std::string_view chunk) {
                       if (parsed) parsed = parse(chunk);
                       return set_.manifest || has_stopped() ? Result<void>{} : parsed;
                   }));
        if (const auto found = parts_.find(storage::name_of(path)); found != parts_.end()) {
            const Part& part = found->second;
            if (file.stored != storage::Digest{part.bytes, part.sha256})
                return fail(damaged_aof(set_, fmt::format("{} does not match its manifest", printable(part.file))));
        }
        if (file.undecoded && file.undecoded->reason == reasons::damaged)
            return fail(damaged_aof(set_, file.undecoded->message + ": " + file.undecoded->cause));
        if (file.undecoded) return fail(*file.undecoded);
        return !parsed && parsed.error().code == ErrorCode::refused ? Result<void>{} : parsed;  // it has stopped
    }

    Result<void> check_time() const {
        const auto saved = base_.notes.contains("ctime") ? parse_int(base_.notes.at("ctime")) : std::nullopt;
        const bool is_recording = set_.manifest && set_.manifest->aof && !set_.manifest->aof->from.empty();
        const bool is_base_enough =
            (stopped_at_ || is_recording) && contents_.commands == 0 && saved && *saved <= *until_;
        if (contents_.last_time || is_base_enough) return {};
        if (!stopped_at_)
            return fail(Error{ErrorCode::refused, fmt::format("{} has no timestamps", printable(set_.path)),
                              "only `backup aof --duration` and servers with aof-timestamp-enabled write timestamps",
                              "omit --until to restore the whole AOF", "NO_TIMESTAMPS"});
        return fail(Error{ErrorCode::refused,
                          fmt::format("{} does not go back to {}", printable(set_.path), rfc3339(*until_)),
                          "its first timestamp is " + rfc3339(*stopped_at_),
                          "choose a later time, or an older backup: " + Hint("backup list"), "BEFORE_BASE"});
    }

    Result<void> command(std::string_view name) override {
        if (is_flush(name)) flushes_++;
        if (flushes_ == before_flush_) {
            contents_.stopped_at_flush = true;
            return fail(ErrorCode::refused, "the flush is reached");  // only ends the reading
        }
        contents_.commands++;
        // Servers write every command that sets a field's expiry as one of the first two.
        if (name == "HPEXPIREAT" || name == "HSETEX" || name == "HPERSIST") contents_.has_field_expiry = true;
        // It would create a field of the base again that has expired since.
        if (name == "HINCRBY" && base_fields_.found()) contents_.has_field_expiry = true;
        if (name == "MULTI" || name == "EXEC" || name == "DISCARD") in_transaction_ = name == "MULTI";
        return {};
    }
    Result<void> bytes(std::string_view raw) override {
        buffer_ += raw;
        return {};
    }
    Result<void> ends() override {
        if (!in_transaction_) complete_ = written_ + buffer_.size();
        return {};
    }
    Result<void> annotation(std::string_view text) override {
        if (!text.starts_with("TS:")) return {};
        const std::optional<int64_t> time = parse_int(text.substr(3));
        if (!until_) {
            contents_.last_time = time;
            return {};
        }
        if (!time) return fail(ErrorCode::protocol, "invalid timestamp", printable(text));
        if (*time > *until_) {
            stopped_at_ = time;
            return fail(ErrorCode::refused, "the time is reached");  // only ends the reading
        }
        contents_.last_time = time;
        return {};
    }

    const AofSet& set_;
    const storage::Consumer write_;
    std::map<std::string, Part> parts_;  // by file name
    const std::optional<int64_t> until_, before_flush_;
    int64_t flushes_ = 0;
    redis::CommandStream stream_{*this};
    redis::RdbFacts base_;
    ExpiringFieldFinder base_fields_;
    std::string buffer_;                   // the output for the current chunk
    uint64_t written_ = 0, complete_ = 0;  // complete_: the last offset at which the copy may end
    std::optional<int64_t> stopped_at_;
    AofContents contents_;
    bool in_transaction_ = false;
};

}  // namespace

Result<AofContents> copy_for_server(const AofSet& set, const std::string& folder, const AofEnd& end) {
    constexpr const char* name = "appendonly.aof";
    TRY_ASSIGN(const auto file, storage::local_storage()->create(folder, name));
    AofCopy copy(set, std::bind_front(&storage::Upload::write, file.get()), end);
    TRY_ASSIGN(const AofContents contents, copy.run());
    TRY(file->commit());
    std::error_code error;
    if (contents.stopped_at || contents.stopped_at_flush)
        std::filesystem::resize_file(storage::join(folder, name), copy.complete_bytes(), error);
    if (error) return fail(ErrorCode::io, "cannot truncate the copy of the AOF", error.message());
    return contents;
}

Result<AofContents> scan_aof(const AofSet& set) {
    return AofCopy(
               set, [](std::string_view) { return Result<void>{}; }, AofEnd{})
        .run();
}

}  // namespace redisctl::backup
