#include "backup/recording/recorder.h"

#include "backup/aof_save.h"
#include "backup/recording/buffer_space.h"
#include "backup/recording/coverage.h"
#include "backup/recording/interleaved_storage.h"
#include "backup/recording/recorder_sources.h"
#include "backup/recording/recording.h"
#include "backup/recording/restart.h"
#include "backup_store/backup_receive.h"
#include "backup_store/catalog.h"
#include "backup_store/identity.h"
#include "backup_store/private_folder.h"
#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <ctime>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr Millis recorder_tick{100}, between_reconnects{1'000}, between_failed_commits{2'000};
constexpr Millis last_commit_timeout{60'000};
// The old recording continues until a moment after the new one has caught up.
constexpr Millis recordings_overlap{2'000}, longest_overlap = minutes(5);
constexpr Millis shortest_fork_interval{1'000}, longest_fork_interval = minutes(5);
constexpr Millis between_replica_searches{3'000}, between_buffer_checks{3'000};
// A flush is committed at once, but frequent ones must not use up the segments.
constexpr Millis between_flush_commits{30'000};
constexpr uint64_t largest_segment = 64u << 20;
constexpr size_t most_segments = 1'000;  // bounds the manifest, which each commit writes again

struct ActiveRecording {
    std::unique_ptr<backup::Recording> recording;
    std::unique_ptr<RecorderLink> link;  // null while it is disconnected; it calls `recording`
    std::string why;
    Deadline next_commit, new_base_at;
    Deadline replaced_at = Deadline::never();
    std::unique_ptr<backup::CoverageCheck> coverage = {};  // of `link`, and valid only with it
    bool is_failing = false;                               // its last commit
    bool is_taken_over = false;
};

class Recorder {
  public:
    Recorder(Context& context, const SaveSettings& save, const RecorderSettings& settings)
        : context_(&context), save_(save), settings_(settings) {}

    Result<RecorderResult> run() {
        TRY(start());
        const Deadline end = settings_.duration ? Deadline::after(*settings_.duration) : Deadline::never();
        while (context_->loop().pause(Deadline::after(std::min(recorder_tick, settings_.segment)).earlier(end)) &&
               !end.passed() && interrupt::count() == 0) {
            commit_due();
            retire_complete();
            if (const Result<void> connected = stay_connected(); !connected) note_once(connected.error());
        }
        finish(interrupt::count() > 0 ? "interrupted" : "duration");
        return std::move(result_);
    }

  private:
    Result<void> start() {
        TRY_ASSIGN(std::unique_ptr<RecorderLink> link, find_source(settings_.from));
        instance_name_ = link->state().name;
        place_ = {nullptr, save_.dir, backup::work_directory(context_->environment()), save_.encodings.data};
        if (!settings_.duration) place_.writer = backup::new_id();
        TRY(use_storage_of(*context_));
        // A container may have no writable directory but the one for its backups.
        if (!storage::is_url(save_.dir) && !backup::ScratchFile::create(place_.buffer_directory))
            place_.buffer_directory = save_.dir;
        if (!settings_.duration) {
            if (continue_stored(link->state())) return commit(active_.back());
            // The attempt may have outlasted the link's connect timeout.
            TRY_ASSIGN(link, find_source(settings_.from));
        }
        TRY_ASSIGN(auto base, begin_base(*link));
        TRY(buffer_space_.check(place_.buffer_directory));
        TRY(receive_base(std::move(link), std::move(base)));
        backup::Recording& first = *active_.back().recording;
        const interrupt::Patience until_second_signal(2);
        Result<void> committed = first.commit();
        if (!committed) remove_base(first);
        active_.back().next_commit = Deadline::after(settings_.segment);
        return committed;
    }

    // False if there is no such recording, or no node has the commands after it.
    bool continue_stored(const InstanceState& state) {
        auto recording = backup::reopen_latest(place_, backup::manifest_for(*context_, state));
        if (!recording) return false;
        const seconds age(std::time(nullptr) - parse_rfc3339(recording->manifest().time).value_or(0));
        ActiveRecording active{std::move(recording), nullptr, "it continues the stored recording",
                               Deadline::after(Millis(0)), Deadline::after(settings_.new_base - age)};
        Result<std::unique_ptr<RecorderLink>> link = find_source(settings_.from);
        if (!link || !resume(active, std::move(*link)).value_or(false)) return false;
        active_.push_back(std::move(active));
        return true;
    }

    Result<std::unique_ptr<RecorderLink>> find_source(BackupFrom from) {
        return find_recorder_source(*context_, from, save_.waiting.idle);
    }

    // The storage must wait in the loop that receives the commands.
    Result<void> use_storage_of(Context& context) {
        TRY_ASSIGN(const auto store, backup::open_storage(context, save_.dir));
        place_.store = backup::interleaved(store, [this] { receive_meanwhile(); });
        slow_store_ = backup::interleaved(place_.store, [this] { commit_due(); });
        return {};
    }

    struct Base {
        backup::Manifest manifest;
        std::unique_ptr<storage::FileWriter> file;
    };

    // Before the server forks, so that an outage of the storage costs it nothing.
    Result<Base> begin_base(const RecorderLink& link) {
        backup::Manifest manifest = backup::manifest_for(*context_, link.state());
        manifest.id = backup::new_id();
        manifest.instance = instance_name_;
        manifest.file = backup::aof_folder_name(manifest) + "/" + backup::aof_base_name + place_.encoding.ending();
        manifest.compressed = place_.encoding.compressed;
        manifest.encrypted = place_.encoding.passphrase != nullptr;
        TRY_ASSIGN(auto upload, slow_store_->create(save_.dir, manifest.file));
        if (!active_.empty()) upload->conserve_memory();
        return Base{std::move(manifest), std::make_unique<storage::FileWriter>(std::move(upload), place_.encoding)};
    }

    Result<void> receive_base(std::unique_ptr<RecorderLink> link, Base base) {
        const BackupSource& source = link->source;
        note_of_source(*context_, link->state(), source);
        measure_data(*context_, source, base.manifest);
        const auto facts = receive_rdb(*context_, source, *link->snapshot, fleet::SnapshotOf::rdb_and_commands,
                                       *base.file, base.manifest);
        if (!facts) return fail(explained(*context_, facts.error(), source));
        // A server clock that is ahead must not hide the first timestamps.
        const int64_t now = std::time(nullptr);
        const auto saved_at = facts->notes.contains("ctime") ? parse_int(facts->notes.at("ctime")) : std::nullopt;
        const int64_t base_time =
            std::clamp(saved_at.value_or(now), std::min(now, *parse_rfc3339(base.manifest.time)), now);
        TRY_ASSIGN(auto recording, backup::Recording::begin(place_, base.manifest, stream_database(*facts), base_time));
        ActiveRecording active{std::move(recording), nullptr, source.why, Deadline::after(Millis(0)),
                               Deadline::after(settings_.new_base)};
        TRY(follow(active, std::move(link)));
        const interrupt::Patience until_second_signal(2);
        TRY(base.file->commit());
        if (!active_.empty()) active_.back().replaced_at = Deadline::after(longest_overlap);
        active_.push_back(std::move(active));
        return {};
    }

    // `repeated`: how many bytes at the start of the stream the recording already has.
    Result<void> follow(ActiveRecording& active, std::unique_ptr<RecorderLink> link, size_t repeated = 0) {
        backup::Recording* recording = active.recording.get();
        const auto append = [this, recording, repeated](std::string_view bytes) mutable -> Result<int64_t> {
            const size_t skipped = std::min(repeated, bytes.size());
            repeated -= skipped;
            bytes.remove_prefix(skipped);
            if (buffered_bytes() >= settings_.buffer_bytes)
                return fail(Error{ErrorCode::io,
                                  fmt::format("the buffer of {} is full", human_bytes(settings_.buffer_bytes)),
                                  "the storage is unavailable or too slow", "raise --buffer", reasons::no_space});
            TRY(recording->append(bytes, std::time(nullptr)));
            return recording->received();
        };
        const redis::NodeView& source = *link->source.state->view;
        const bool is_new_version = std::exchange(source_version_, source.version) != source.version;
        if (is_new_version && settings_.on_new_version) settings_.on_new_version(source);
        recording->fall_behind();
        TRY(link->snapshot->stream_commands(append, recording->received()));
        context_->messages().note(
            fmt::format("recording {} from {}", recording->manifest().id, link->source.node->name));
        active.coverage = std::make_unique<backup::CoverageCheck>(*context_, *link->source.node, *recording,
                                                                  link->source.state->view->role);
        active.link = std::move(link);
        disconnected_by_.reset();
        return {};
    }

    Result<void> stay_connected() {
        ActiveRecording* current = active_.empty() || active_.back().recording->has_ended() ? nullptr : &active_.back();
        const bool is_connected = current != nullptr && current->link != nullptr;
        if (is_connected && !current->new_base_at.passed()) return return_to_replica(*current);
        if (!next_attempt_.passed() || (!is_connected && buffered_bytes() > settings_.buffer_bytes / 2)) return {};
        if ((is_connected || current == nullptr) && !next_fork_.passed()) return {};
        next_attempt_ = Deadline::after(between_reconnects);
        Result<std::unique_ptr<RecorderLink>> link = find_source(settings_.from);
        TRY(link);
        if (current == nullptr || is_connected) return start_next(std::move(*link), is_connected);
        TRY_ASSIGN(const bool is_resumed, resume(*current, std::move(*link)));
        if (is_resumed) return {};
        end_as_broken(*current);
        next_attempt_ = Deadline::after(Millis(0));
        return {};
    }

    Result<void> start_next(std::unique_ptr<RecorderLink> link, bool is_connected) {
        if (Result<void> has_room = buffer_space_.check(place_.buffer_directory); !has_room) {
            next_attempt_ = Deadline::after(between_buffer_checks);
            return has_room;
        }
        if (std::exchange(has_lost_buffer_, false) && active_.empty()) {
            if (continue_stored(link->state())) result_.gap = earlier_gap_;
            return {};
        }
        TRY_ASSIGN(Base base, begin_base(*link));
        Result<void> received = receive_base(std::move(link), std::move(base));
        // Forks cost the server, so they become rarer while recordings keep failing.
        const bool was_stable =
            SteadyClock::now() - next_fork_.at() > longest_fork_interval || (is_connected && received);
        fork_interval_ = was_stable ? shortest_fork_interval : std::min(2 * fork_interval_, longest_fork_interval);
        next_fork_ = Deadline::after(fork_interval_);
        return received;
    }

    // False if the node does not have the missing commands. An existing link delivers until the new one works.
    Result<bool> resume_from(ActiveRecording& active, std::unique_ptr<RecorderLink> link) {
        backup::Recording& recording = *active.recording;
        const int64_t offset = recording.received();
        TRY_ASSIGN(const auto replid, link->snapshot->resume(recording.replid(), offset));
        if (!replid) return false;
        recording.set_replid(*replid);
        TRY(follow(active, std::move(link), static_cast<size_t>(recording.received() - offset)));
        return true;
    }

    Result<bool> resume(ActiveRecording& active, std::unique_ptr<RecorderLink> link) {
        const bool is_replica = link->source.state->is_replica();
        TRY_ASSIGN(const bool is_resumed, resume_from(active, std::move(link)));
        if (is_resumed || !is_replica || settings_.from != BackupFrom::best) return is_resumed;
        // A replica may be behind the recording, or have lost its backlog in a restart.
        Result<std::unique_ptr<RecorderLink>> master = find_source(BackupFrom::master);
        if (!master) return false;
        const bool has_min_replicas = (*master)->source.state->view->good_replicas.has_value();
        if (has_min_replicas) return false;
        return resume_from(active, std::move(*master));
    }

    Result<void> return_to_replica(ActiveRecording& active) {
        if (settings_.from != BackupFrom::best || context_->globals().nodes.size() == 1) return {};
        if (!active.coverage->is_on_master_with_replica() || !next_attempt_.passed()) return {};
        Result<std::unique_ptr<RecorderLink>> replica = find_source(BackupFrom::replica);
        next_attempt_ = Deadline::after(between_replica_searches);
        if (replica) TRY(resume_from(active, std::move(*replica)));
        return {};
    }

    void end_as_broken(ActiveRecording& active) {
        if (active.recording->buffer_error()) {
            has_lost_buffer_ = true;
            // During an outage of the storage, a buffer of any size fills up.
            buffer_space_.note_overflow(active.is_failing ? 0 : active.recording->discarded_bytes());
        }
        active.recording->end("broken");
        active.next_commit = Deadline::after(Millis(0));
        Error error = disconnected_by_.value_or(Error{ErrorCode::conflict, "the stream was lost", {}, {}, {}});
        error.message = fmt::format("recording {} ended early: {}", active.recording->manifest().id, error.message);
        error.hint = "for the times that can be restored: " + Hint("backup list", "--dir", save_.dir);
        if (error.reason.empty()) error.reason = "AOF_ENDS_EARLY";
        note_once(error);
        earlier_gap_ = std::exchange(result_.gap, std::move(error));
    }

    void disconnect(ActiveRecording& active, const Error& why) {
        if (&active == &active_.back()) disconnected_by_ = why;
        note_once(why);
        active.link.reset();
        if (active.recording->has_ended()) end_as_broken(active);
    }

    void confirm_coverage(ActiveRecording& active) {
        if (!active.link) return;
        if (const Result<void> confirmed = active.coverage->confirm(); !confirmed)
            disconnect(active, confirmed.error());
    }

    void poll_coverage(ActiveRecording& active) {
        if (!active.link) return;
        if (const Result<void> polled = active.coverage->poll(); !polled) disconnect(active, polled.error());
    }

    bool needs_early_commit(const ActiveRecording& active) const {
        if (active.is_failing) return false;
        if (active.recording->has_uncommitted_flush() && next_flush_commit_.passed()) return true;
        const uint64_t free = backup::free_bytes(place_.buffer_directory).value_or(largest_segment);
        return active.recording->buffered_bytes() >
               std::min<uint64_t>({largest_segment, settings_.buffer_bytes / 4, free});
    }

    void commit_due() {
        for (ActiveRecording& active : active_) {
            if (active.link && active.link->snapshot->stream_error())
                disconnect(active, Error(*active.link->snapshot->stream_error()));
            poll_coverage(active);
            if (&active != &active_.back() && !active_.back().recording->is_behind())
                active.replaced_at = active.replaced_at.earlier(Deadline::after(recordings_overlap));
            const bool is_replaced = active.replaced_at.passed() && !active.recording->has_ended();
            if (is_replaced) stop(active, "new-base");
            if (is_replaced || active.next_commit.passed() || needs_early_commit(active)) (void)commit(active);
        }
    }

    void stop(ActiveRecording& active, const char* how) {
        const interrupt::Patience until_second_signal(2);
        confirm_coverage(active);
        if (active.link && active.link->snapshot->stream_error())
            disconnect(active, Error(*active.link->snapshot->stream_error()));
        if (!active.link && !active.recording->has_ended()) end_as_broken(active);
        active.link.reset();
        active.recording->end(how);
    }

    Result<void> commit(ActiveRecording& active) {
        const interrupt::Patience until_second_signal(2);
        backup::Recording& recording = *active.recording;
        if (!active.is_taken_over && !active.is_failing && recording.is_taken_over()) {
            context_->messages().note(fmt::format("another recorder continues {}", recording.manifest().id));
            active.is_taken_over = true;
            active.link.reset();
            recording.end("interrupted");
        }
        if (active.is_taken_over) return {};
        if (recording.has_uncommitted_flush()) next_flush_commit_ = Deadline::after(between_flush_commits);
        // Another run's retention may have taken it for abandoned.
        const seconds silence(std::time(nullptr) - *parse_rfc3339(recording.manifest().end_time()));
        const bool needs_base = silence > backup::recording_abandoned_after / 2 && recording.is_stored() &&
                                !recording.manifest().parts.empty();
        if (needs_base || recording.manifest().parts.size() >= most_segments)
            active.new_base_at = Deadline::after(Millis(0));
        active.next_commit = Deadline::after(settings_.segment);
        confirm_coverage(active);
        Result<void> committed = recording.commit();
        if (active.link && recording.buffer_error()) disconnect(active, *recording.buffer_error());
        if (committed && active.is_failing) context_->messages().note("the storage works again");
        if (!committed && !active.is_failing) note_once(committed.error());
        if (!committed) active.next_commit = Deadline::after(std::min(between_failed_commits, settings_.segment));
        active.is_failing = !committed;
        return committed;
    }

    // A recording replaces older ones only when it is complete.
    void retire_complete() {
        for (const ActiveRecording& active : active_)
            if (active.is_taken_over) report(active);
        active_.remove_if([](const ActiveRecording& active) { return active.is_taken_over; });
        while (!active_.empty() && active_.front().recording->is_complete()) {
            Saved& saved = report(active_.front());
            active_.pop_front();
            if (!saved.manifest.not_restorable.empty()) saved.not_deleted = not_restorable_error(saved);
            if (saved.not_deleted || saved.manifest.aof->ended == "broken" || !save_.retention.deletes()) continue;
            const interrupt::Patience until_next_signal(interrupt::count() + 1);
            const Result<void> pruned = prune_older(slow_store_, save_.dir, save_.retention, false, saved);
            for (const std::string& path : saved.deleted) context_->messages().note("deleted " + printable(path));
            if (pruned) continue;
            saved.not_deleted = pruned.error();
            note_once(pruned.error());
        }
    }

    Saved& report(const ActiveRecording& active) {
        if (!settings_.duration) result_.recordings.clear();
        const backup::Manifest& manifest = active.recording->manifest();
        return result_.recordings.emplace_back(Saved{manifest, storage::join(save_.dir, manifest.file),
                                                     storage::join(save_.dir, backup::manifest_name(manifest)),
                                                     active.why});
    }

    void finish(const char* how) {
        const interrupt::Patience until_second_signal(2);
        const Deadline give_up = Deadline::after(last_commit_timeout);
        for (ActiveRecording& active : active_) stop(active, &active == &active_.back() ? how : "new-base");
        for (ActiveRecording& active : active_) {
            Result<void> committed = commit(active);
            while (!committed && !give_up.passed() && context_->loop().pause(active.next_commit))
                committed = commit(active);
            if (committed) continue;
            result_.gap = Error{
                ErrorCode::io, "the writes after " + active.recording->manifest().end_time() + " were not stored",
                committed.error().message + ": " + committed.error().cause, committed.error().hint, "AOF_ENDS_EARLY"};
        }
        retire_complete();
        for (const ActiveRecording& active : active_) {
            if (active.recording->is_stored())
                report(active);
            else
                remove_base(*active.recording);
        }
    }

    void remove_base(const backup::Recording& recording) const {
        const backup::Manifest& manifest = recording.manifest();
        const std::string list = backup::aof_folder_name(manifest) + "/" + backup::aof_list_name;
        for (const std::string& file : {backup::manifest_name(manifest), list, manifest.file})
            if (!place_.store->remove(save_.dir, file)) return;
    }

    // A local file is read and written without the loop, which receives the commands.
    void receive_meanwhile() {
        if (active_.empty() || !next_receive_.passed()) return;
        (void)context_->loop().pause(Deadline::after(Millis(2)));
        next_receive_ = Deadline::after(Millis(5));
    }

    uint64_t buffered_bytes() const {
        uint64_t bytes = 0;
        for (const ActiveRecording& active : active_) bytes += active.recording->buffered_bytes();
        return bytes;
    }

    void note_once(const Error& error) {
        const bool is_repeated = std::exchange(last_note_, error.message) == error.message && !repeat_note_.passed();
        if (is_repeated || error.code == ErrorCode::interrupted) return;
        repeat_note_ = Deadline::after(minutes(1));
        const std::string message = error.cause.empty() ? error.message : error.message + ": " + error.cause;
        context_->messages().warn({error.code, message, "", "", error.reason});
    }

    Context* context_;
    const SaveSettings& save_;
    const RecorderSettings& settings_;
    std::string instance_name_, source_version_;
    backup::RecordingPlace place_;
    std::shared_ptr<storage::Storage> slow_store_;  // for bases and retention, during which segments become due
    std::list<ActiveRecording> active_;             // the oldest first; all that are not completely stored
    std::optional<Error> disconnected_by_;
    Deadline next_attempt_{SteadyClock::now()}, next_fork_ = next_attempt_, next_receive_ = next_attempt_,
                                                repeat_note_ = next_attempt_;
    Deadline next_flush_commit_ = next_attempt_;
    backup::BufferSpace buffer_space_;
    bool has_lost_buffer_ = false;      // the last recording ended for that reason
    std::optional<Error> earlier_gap_;  // before that of the last recording
    Millis fork_interval_ = shortest_fork_interval;
    std::string last_note_;
    RecorderResult result_;
};

}  // namespace

Result<RecorderResult> record_writes(Context& context, const SaveSettings& save, const RecorderSettings& settings) {
    return Recorder(context, save, settings).run();
}

}  // namespace redisctl
