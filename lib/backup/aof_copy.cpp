#include "backup/aof_copy.h"

#include "backup/atomic_file.h"
#include "backup/chunk_reader.h"
#include "base/text.h"
#include "redis/command_stream.h"
#include "redis/rdb_walk.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::backup {

namespace {

class AofCopy final : private redis::CommandVisitor {
  public:
    AofCopy(const AofSet& set, AtomicFile file, std::optional<int64_t> until)
        : set_(set), file_(std::move(file)), until_(until) {}

    Result<std::optional<int64_t>> run() {
        for (const std::string& path : set_.paths()) {
            if (!stream_.between_commands() || in_transaction_)
                return fail(damaged_aof(set_, "the file before " + printable(path) + " is cut off"));
            const Result<void> copied = copy(path);
            if (!copied && copied.error().code == ErrorCode::refused) break;  // by annotation()
            if (!copied && copied.error().code == ErrorCode::protocol)
                return fail(damaged_aof(set_, copied.error().message + ": " + copied.error().cause));
            TRY(copied);
        }
        if (until_) TRY(check_time());
        // The server decides what to do with a last command that is cut off.
        TRY(stopped_at_ ? file_.cut(complete_) : file_.write(stream_.held()));
        TRY(file_.keep());
        return stopped_at_;
    }

  private:
    // A file is an RDB, commands, or both. An RDB with unknown contents is copied to the end of its file.
    Result<void> copy(const std::string& path) {
        TRY_ASSIGN(ChunkReader chunks, ChunkReader::open(path));
        std::optional<redis::rdb::Walk> rdb;
        uint64_t offset = 0;
        return chunks.for_each([&](std::string_view chunk) -> Result<void> {
            if (offset == 0 && (chunk.starts_with("REDIS") || chunk.starts_with("VALKEY"))) rdb.emplace(base_, nullptr);
            if (rdb && rdb->going()) TRY(rdb->feed(chunk));
            // A checksum follows the end mark.
            const uint64_t rdb_end = !rdb ? 0 : rdb->ended() ? rdb->walked() + sizeof(uint64_t) : UINT64_MAX;
            const size_t of_rdb = std::clamp<uint64_t>(rdb_end, offset, offset + chunk.size()) - offset;
            offset += chunk.size();
            buffer_ = chunk.substr(0, of_rdb);
            if (of_rdb > 0) complete_ = written_ + of_rdb;
            Result<void> parsed = stream_.feed(chunk.substr(of_rdb));
            TRY(file_.write(buffer_));
            written_ += buffer_.size();
            return parsed;
        });
    }

    Result<void> check_time() const {
        const auto saved = base_.notes.contains("ctime") ? parse_int(base_.notes.at("ctime")) : std::nullopt;
        if (has_earlier_time_ || (stopped_at_ && !has_commands_ && saved && *saved <= *until_)) return {};
        if (!stopped_at_)
            return fail(Error{ErrorCode::refused, fmt::format("{} has no timestamps", printable(set_.path)),
                              "only `backup aof --for` and servers with aof-timestamp-enabled write them",
                              "omit --until to restore all of it", "NO_TIMESTAMPS"});
        return fail(Error{ErrorCode::refused,
                          fmt::format("{} does not go back to {}", printable(set_.path), rfc3339(*until_)),
                          "its first timestamp is " + rfc3339(*stopped_at_),
                          "choose a later time, or an older backup: " + Hint("backup list"), "BEFORE_BASE"});
    }

    Result<void> command(std::string_view name) override {
        has_commands_ = true;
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
        if (!until_ || !text.starts_with("TS:")) return {};
        const std::optional<int64_t> time = parse_int(text.substr(3));
        if (!time) return fail(ErrorCode::protocol, "invalid timestamp", printable(text));
        if (*time > *until_) {
            stopped_at_ = time;
            return fail(ErrorCode::refused, "the time is reached");  // only ends the reading
        }
        has_earlier_time_ = true;
        return {};
    }

    const AofSet& set_;
    AtomicFile file_;
    const std::optional<int64_t> until_;
    redis::CommandStream stream_{*this};
    redis::RdbFacts base_;
    std::string buffer_;                   // the output for the current chunk
    uint64_t written_ = 0, complete_ = 0;  // complete_: the last offset at which the copy may end
    std::optional<int64_t> stopped_at_;
    bool has_commands_ = false, has_earlier_time_ = false, in_transaction_ = false;
};

}  // namespace

Result<std::optional<int64_t>> copy_for_server(const AofSet& set, const std::string& folder,
                                               std::optional<int64_t> until) {
    TRY_ASSIGN(AtomicFile file, AtomicFile::create(folder, "appendonly.aof"));
    return AofCopy(set, std::move(file), until).run();
}

}  // namespace redisctl::backup
