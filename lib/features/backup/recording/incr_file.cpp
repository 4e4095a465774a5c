#include "backup/recording/incr_file.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "redis/codec.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace redisctl::backup {

namespace {

// Written at once, and held at most of what may have to be cut off.
constexpr size_t incr_piece = 256u << 10, held_at_most = 1u << 20;

// Commands that a master replicates but omits from its AOF (redis src/replication.c replicationCron, pubsub.c
// publishCommand).
constexpr std::array<std::string_view, 4> only_for_replicas{"PING", "REPLCONF", "PUBLISH", "SPUBLISH"};

std::string timestamp_annotation(int64_t seconds) {
    return "#TS:" + std::to_string(seconds) + "\r\n";
}

// The argument is the last line of the command.
int64_t selected_database(std::string_view select) {
    select = trim(select);
    return parse_int(select.substr(select.rfind('\n') + 1)).value_or(0);
}

}  // namespace

IncrFile::IncrFile(storage::FileWriter& file, std::string scratch_directory, int64_t offset, uint64_t database,
                   std::optional<int64_t> base_time)
    : file_(&file),
      scratch_directory_(std::move(scratch_directory)),
      begin_(offset),
      safe_offset_(offset),
      annotated_(base_time) {
    safe_select_ = redis::encode({"SELECT", std::to_string(database)});
    buffer_ = (base_time ? timestamp_annotation(*base_time) : "") + safe_select_;
    safe_ = buffer_.size();
    safe_commands_ = commands_ = 1;
}

Result<void> IncrFile::feed(std::string_view bytes, int64_t now) {
    now_ = now;
    TRY(stream_.feed(bytes));
    if (safe_ >= incr_piece) TRY(write_safe());
    return {};
}

Result<void> IncrFile::command(std::string_view name) {
    left_out_ = std::ranges::find(only_for_replicas, name) != only_for_replicas.end();
    in_select_ = name == "SELECT";
    if (in_select_) select_.clear();
    if (left_out_) return {};
    if (annotated_ && now_ > *annotated_ && !in_transaction_) buffer_ += timestamp_annotation(annotated_.emplace(now_));
    commands_++;
    if (annotated_ && is_flush(name)) {
        const int64_t database = selected_database(select_.empty() ? safe_select_ : select_);
        flushes_.push_back({0, std::string(name), rfc3339(*annotated_), database});
    }
    if (name == "MULTI") in_transaction_ = true;
    if (name == "EXEC" || name == "DISCARD") in_transaction_ = false;
    return {};
}

Result<void> IncrFile::bytes(std::string_view raw) {
    handed_on_ += raw.size();
    if (left_out_) return {};
    if (in_select_) select_ += raw;
    buffer_ += raw;
    if (buffer_.size() - safe_ <= held_at_most) return {};
    if (!unfinished_) {
        TRY(write_safe());
        TRY_ASSIGN(unfinished_, ScratchFile::create(scratch_directory_));
    }
    return unfinished_->write(std::exchange(buffer_, {}));
}

Result<void> IncrFile::ends() {
    if (in_transaction_) return {};
    if (unfinished_) {
        const interrupt::Patience until_the_process_ends(3);  // the file must not end inside it
        TRY(storage::local_storage()->read(unfinished_->path(), [&](std::string_view bytes) {
            written_ += bytes.size();
            return file_->write(bytes);
        }));
        unfinished_.reset();
    }
    safe_ = buffer_.size();
    safe_offset_ = begin_ + static_cast<int64_t>(handed_on_);
    safe_commands_ = commands_;
    safe_flushes_ = flushes_.size();
    if (!select_.empty()) safe_select_ = std::exchange(select_, {});
    return {};
}

int64_t IncrFile::database() const {
    return selected_database(safe_select_);
}

std::vector<Flush> IncrFile::take_flushes() {
    const auto end = flushes_.begin() + static_cast<std::ptrdiff_t>(std::exchange(safe_flushes_, 0));
    std::vector<Flush> taken(flushes_.begin(), end);
    flushes_.erase(flushes_.begin(), end);
    return taken;
}

Result<void> IncrFile::write_safe() {
    TRY(file_->write(std::string_view(buffer_).substr(0, safe_)));
    written_ += safe_;
    buffer_.erase(0, std::exchange(safe_, 0));
    return {};
}

Result<storage::Digest> IncrFile::finish() {
    TRY(write_safe());
    return file_->finish();
}

// A server begins each file of an AOF in database 0.
Result<void> IncrFile::continue_in(storage::FileWriter& file) {
    file_ = &file;
    commands_++;
    safe_commands_++;
    written_ += safe_select_.size();
    return file_->write(safe_select_);
}

}  // namespace redisctl::backup
