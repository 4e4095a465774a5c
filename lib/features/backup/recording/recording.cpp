#include "backup/recording/recording.h"

#include "backup/recording/flush_bursts.h"
#include "backup_store/catalog.h"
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

Recording::Recording(RecordingPlace place, Manifest manifest)
    : place_(std::move(place)),
      stored_(std::move(manifest)),
      delays_(stored_.aof->delays),
      flushes_(stored_.aof->flushes),
      replid_(stored_.aof->continuation ? stored_.aof->continuation->replid : stored_.replid),
      earlier_commands_(stored_.aof->commands),
      pending_(Pending{stored_, nullptr}),
      covered_until_(parse_rfc3339(stored_.aof->time).value_or(0)) {}

Result<std::unique_ptr<Recording>> Recording::begin(RecordingPlace place, Manifest base, uint64_t database,
                                                    int64_t base_time) {
    const std::string time = rfc3339(base_time);
    base.aof = Aof{.offset = base.offset, .time = time, .ended = "open", .version = recording_version, .from = time};
    if (!place.writer.empty())
        base.aof->continuation = Continuation{place.writer, base.replid, static_cast<int64_t>(database)};
    auto recording = std::make_unique<Recording>(std::move(place), std::move(base));
    TRY(recording->start_commands(database));
    return recording;
}

Result<std::unique_ptr<Recording>> Recording::reopen(RecordingPlace place, Manifest stored) {
    std::erase_if(stored.parts, [](const Part& part) { return part.name != aof_incr; });
    stored.aof->ended = "open";
    stored.aof->continuation->writer = place.writer;
    const auto database = static_cast<uint64_t>(stored.aof->continuation->database);
    const std::string mark = place.writer.substr(place.writer.rfind('-'));
    auto recording = std::make_unique<Recording>(std::move(place), std::move(stored));
    recording->segment_mark_ = mark;
    recording->is_stored_ = true;
    TRY(recording->start_commands(database));
    return recording;
}

Result<void> Recording::start_commands(uint64_t database) {
    TRY_ASSIGN(filling_, new_segment());
    commands_ = std::make_unique<IncrFile>(*filling_->writer, place_.buffer_directory, stored_.aof->offset, database,
                                           covered_until_);
    return {};
}

bool Recording::is_taken_over() const {
    if (!is_stored_ || place_.writer.empty()) return false;
    const Result<Manifest> now = read_manifest(*place_.store, storage::join(place_.directory, manifest_name(stored_)));
    return now && now->aof && now->aof->continuation && now->aof->continuation->writer > place_.writer;
}

void Recording::note_flushes() {
    for (Flush& flush : commands_->take_flushes()) {
        flush.number = flushes_.empty() ? 1 : flushes_.back().number + 1;
        flushes_.push_back(std::move(flush));
    }
    // Each commit applies the exact limit.
    if (flushes_.size() > 2 * most_flushes) thin_out_flushes(flushes_, most_flushes);
}

bool Recording::has_uncommitted_flush() const {
    const std::vector<Flush>& stored = stored_.aof->flushes;
    return !flushes_.empty() && (stored.empty() || stored.back().number < flushes_.back().number);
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
    note_flushes();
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
    if (filling_) discarded_bytes_ = filling_->bytes;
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
        aof_folder_name(stored_) + "/" + aof_segment_name(parts.size() + 1, segment_mark_) + place_.encoding.ending();
    parts.push_back(
        {std::string(aof_kind), std::string(aof_incr), file, digest.bytes, digest.sha256, stored_.encrypted});
    next.manifest.aof->commands = earlier_commands_ + commands_->commands();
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
        thin_out_flushes(flushes_, most_flushes);
        aof.flushes = flushes_;
        if (aof.continuation) aof.continuation = Continuation{place_.writer, replid_, commands_->database()};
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
        std::vector<std::string> segments;
        segments.reserve(manifest.parts.size());
        for (const Part& part : manifest.parts) {
            const std::string name = storage::name_of(part.file);
            segments.push_back(name.substr(0, name.size() - place_.encoding.ending().size()));
        }
        TRY_ASSIGN(const storage::Digest digest, store_text(list, aof_list_text(segments)));
        if (is_last) manifest.parts.push_back({std::string(aof_kind), "manifest", list, digest.bytes, digest.sha256});
    }
    TRY(store_text(manifest_name(manifest), manifest_text(manifest)));
    stored_ = std::move(manifest);
    is_stored_ = true;
    pending_.reset();
    return {};
}

}  // namespace redisctl::backup
