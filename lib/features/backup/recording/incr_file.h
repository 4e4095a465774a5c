// The commands of a backup's AOF as they come from a server: only those that an AOF holds, and only up to the last
// place at which it may end, which is between two commands and outside of every transaction.
#pragma once

#include "backup_store/manifest.h"
#include "backup_store/private_folder.h"
#include "base/result.h"
#include "redis/command_stream.h"
#include "storage/file.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::backup {

class IncrFile final : private redis::CommandVisitor {
  public:
    // `offset`: of the RDB, behind which the commands begin. `database`: the one that was selected there (its
    // repl-stream-db): a replica passes on what its master says, which may not select it again.
    // `base_time`: of the RDB, in Unix seconds. With it, the first command of each second gets the annotation that
    // aof-timestamp-enabled writes (redis src/aof.c genAofTimestampAnnotationIfNeeded).
    // A command or transaction that is too long for the memory waits in `scratch_directory` until it is complete.
    IncrFile(storage::FileWriter& file, std::string scratch_directory, int64_t offset, uint64_t database,
             std::optional<int64_t> base_time = {});
    IncrFile(const IncrFile&) = delete;
    IncrFile& operator=(const IncrFile&) = delete;

    // `now`: when they arrived, in Unix seconds. Errors: protocol: these are no commands; io.
    Result<void> feed(std::string_view bytes, int64_t now = 0);

    int64_t received() const { return begin_ + static_cast<int64_t>(stream_.read()); }  // the offset of all that came
    int64_t offset() const { return safe_offset_; }  // the offset up to which it could end now
    uint64_t commands() const { return safe_commands_; }
    uint64_t size() const { return written_ + safe_; }  // bytes that it would have
    int64_t database() const;                           // the selected one at offset()
    // The flushes up to offset() since the last call, without their numbers.
    std::vector<Flush> take_flushes();

    // Drops what follows offset(), and finishes the file. Errors: io.
    Result<storage::Digest> finish();
    // After finish(): continues in another file, with what follows offset(). The counts continue too. Errors: io.
    Result<void> continue_in(storage::FileWriter& file);

  private:
    Result<void> command(std::string_view name) override;
    Result<void> bytes(std::string_view raw) override;
    Result<void> ends() override;
    Result<void> write_safe();

    storage::FileWriter* file_;
    const std::string scratch_directory_;
    const int64_t begin_;
    redis::CommandStream stream_{*this};
    std::string buffer_;  // what is not written yet
    size_t safe_ = 0;     // so much of it can stay
    uint64_t written_ = 0;
    uint64_t handed_on_ = 0;                 // bytes of the stream, of which something was heard
    std::optional<ScratchFile> unfinished_;  // comes before buffer_
    int64_t safe_offset_;
    uint64_t safe_commands_ = 0, commands_ = 0;
    std::optional<int64_t> annotated_;  // the last time that was written
    std::string select_, safe_select_;  // the last SELECT; the last one up to offset()
    std::vector<Flush> flushes_;
    size_t safe_flushes_ = 0;
    int64_t now_ = 0;
    bool left_out_ = false, in_select_ = false, in_transaction_ = false;
};

}  // namespace redisctl::backup
