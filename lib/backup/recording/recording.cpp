#include "backup/recording/recording.h"

#include "base/text.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace redisctl::backup {

class Recording::SegmentUpload final : public storage::Upload {
  public:
    explicit SegmentUpload(Segment& segment) : segment_(segment) {}

    Result<void> write(std::string_view bytes) override {
        segment_.bytes += bytes.size();
        return segment_.file.write(bytes);
    }
    Result<void> finish() override { return {}; }
    Result<void> commit() override { return {}; }

  private:
    Segment& segment_;
};

Recording::Recording(RecordingPlace place, Manifest base, int64_t base_time)
    : place_(std::move(place)), stored_(std::move(base)), covered_until_(base_time) {
    const std::string time = rfc3339(base_time);
    stored_.aof =
        Aof{.offset = stored_.offset, .time = time, .ended = "open", .version = recording_version, .from = time};
    pending_ = Pending{stored_, nullptr};
}

Result<std::unique_ptr<Recording>> Recording::begin(RecordingPlace place, Manifest base, uint64_t database,
                                                    int64_t base_time) {
    auto recording = std::make_unique<Recording>(std::move(place), std::move(base), base_time);
    TRY_ASSIGN(recording->filling_, recording->new_segment());
    recording->commands_ = std::make_unique<IncrFile>(*recording->filling_->writer, recording->place_.buffer_directory,
                                                      recording->stored_.offset, database, base_time);
    return recording;
}

Result<std::unique_ptr<Recording::Segment>> Recording::new_segment() const {
    TRY_ASSIGN(ScratchFile file, ScratchFile::create(place_.buffer_directory));
    auto segment = std::make_unique<Segment>(Segment{std::move(file)});
    segment->writer = std::make_unique<storage::FileWriter>(std::make_unique<SegmentUpload>(*segment), place_.encoding);
    return segment;
}

Result<void> Recording::append(std::string_view bytes, int64_t now) {
    if (has_ended())
        return fail(buffer_error_.value_or(Error{ErrorCode::conflict, "the recording has ended", {}, {}, {}}));
    constexpr int64_t longest_unconfirmed_seconds = 3;
    if (now - covered_until_ > longest_unconfirmed_seconds) fall_behind();
    Result<void> fed = commands_->feed(bytes, now);
    if (fed && is_behind_) return fed;
    if (fed)
        confirm(now);
    else if (fed.error().code == ErrorCode::protocol)
        end("broken");
    else
        discard_buffer(fed.error());
    return fed;
}

// After a failed write the segment is not whole, so the recording ends with the previous one.
void Recording::discard_buffer(const Error& why) {
    filling_.reset();
    buffer_error_ = why;
    ended_ = "broken";
}

void Recording::confirm(int64_t now) {
    if (has_ended()) return;
    // Timestamps are whole seconds, so a shorter delay cannot be told from none.
    const bool was_delayed = std::exchange(is_behind_, false) && now - covered_until_ > 1;
    if (was_delayed) {
        const bool continues_last = !delays_.empty() && delays_.back().to == rfc3339(covered_until_);
        if (!continues_last) delays_.push_back({rfc3339(covered_until_), {}});
        delays_.back().to = rfc3339(now);
    }
    covered_until_ = std::max(covered_until_, now);
}

void Recording::end(const std::string& how) {
    if (!has_ended()) ended_ = how;
}

uint64_t Recording::buffered_bytes() const {
    return (filling_ ? filling_->bytes : 0) + (pending_ && pending_->segment ? pending_->segment->bytes : 0);
}

Result<void> Recording::commit() {
    if (pending_) {
        const bool is_first = !is_stored_;
        TRY(store_pending());
        if (is_first && !has_ended()) return {};
    }
    if (is_complete()) return {};
    prepare_commit();
    return pending_ ? store_pending() : Result<void>{};
}

Result<void> Recording::cut_segment(Pending& next) {
    TRY_ASSIGN(const storage::Digest digest, commands_->finish());
    std::vector<Part>& parts = next.manifest.parts;
    const std::string file =
        aof_folder_name(stored_) + "/" + aof_segment_name(parts.size() + 1) + place_.encoding.ending();
    parts.push_back(
        {std::string(aof_kind), std::string(aof_incr), file, digest.bytes, digest.sha256, stored_.encrypted});
    next.manifest.aof->commands = commands_->commands();
    next.segment = std::move(filling_);
    next.segment->writer.reset();
    if (has_ended()) return {};
    TRY_ASSIGN(filling_, new_segment());
    TRY(commands_->continue_in(*filling_->writer));
    commands_at_cut_ = commands_->commands();
    return {};
}

// Without new commands, only the manifest changes: it then covers more time.
void Recording::prepare_commit() {
    Pending next{stored_, nullptr};
    Aof& aof = *next.manifest.aof;
    const bool had_buffer = filling_ != nullptr;
    Result<void> cut;
    if (had_buffer && commands_->commands() > commands_at_cut_) cut = cut_segment(next);
    if (had_buffer && (cut || next.segment)) {
        aof.offset = commands_->offset();
        aof.time = rfc3339(covered_until_);
        aof.delays = delays_;
    }
    if (!cut) discard_buffer(cut.error());
    if (has_ended()) aof.ended = ended_;
    if (next.segment || has_ended() || aof.time != stored_.aof->time) pending_ = std::move(next);
}

Result<storage::Digest> Recording::store_text(const std::string& name, const std::string& text) const {
    TRY_ASSIGN(auto upload, place_.store->create(place_.directory, name));
    storage::FileWriter file(std::move(upload));
    TRY(file.write(text));
    TRY_ASSIGN(storage::Digest digest, file.finish());
    TRY(file.commit());
    return digest;
}

Result<void> Recording::store_pending() {
    Manifest manifest = pending_->manifest;
    if (pending_->segment) {
        TRY_ASSIGN(const auto upload, place_.store->create(place_.directory, manifest.parts.back().file));
        upload->conserve_memory();
        upload->expect_size(pending_->segment->bytes);
        TRY(storage::local_storage()->read(pending_->segment->file.path(),
                                           std::bind_front(&storage::Upload::write, upload.get())));
        TRY(upload->finish());
        TRY(upload->commit());
        pending_->segment.reset();
    }
    // The server's list changes with each segment, so only the last manifest has its hash.
    const bool is_last = !manifest.aof->is_open();
    if (!is_stored_ || is_last || manifest.parts.size() > stored_.parts.size()) {
        const std::string list = aof_folder_name(manifest) + "/" + aof_list_name;
        TRY_ASSIGN(const storage::Digest digest, store_text(list, aof_list_text(manifest.parts.size())));
        if (is_last) manifest.parts.push_back({std::string(aof_kind), "manifest", list, digest.bytes, digest.sha256});
    }
    TRY(store_text(manifest_name(manifest), manifest_text(manifest)));
    stored_ = std::move(manifest);
    is_stored_ = true;
    pending_.reset();
    return {};
}

}  // namespace redisctl::backup
