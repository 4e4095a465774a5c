// One recording in the storage: a base RDB and the segments of commands after it. Commands are buffered in unnamed
// temporary files, already compressed and encrypted, so they survive an outage of the storage.
// A commit stores the segment first and then replaces the manifest, so the recording can be restored at any moment.
#pragma once

#include "backup/recording/incr_file.h"
#include "backup_store/manifest.h"
#include "backup_store/private_folder.h"
#include "base/result.h"
#include "storage/file.h"
#include "storage/storage.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::backup {

struct RecordingPlace {
    std::shared_ptr<storage::Storage> store;
    std::string directory, buffer_directory;
    storage::Encoding encoding;
    std::string writer = {};  // see Continuation; empty: no later run may continue the recording
};

// Times are Unix seconds.
class Recording {
  public:
    // `base` describes the base RDB, after which the commands begin in `database`. Errors: io, of the buffer.
    static Result<std::unique_ptr<Recording>> begin(RecordingPlace place, Manifest base, uint64_t database,
                                                    int64_t base_time);
    // Continues a stored recording that has a Continuation. Its earlier writer may still be alive, so the new segments
    // get other names: whichever manifest is written last, it matches its files. Errors: as above.
    static Result<std::unique_ptr<Recording>> reopen(RecordingPlace place, Manifest stored);
    Recording(RecordingPlace place, Manifest manifest);

    // Takes the next bytes of the replication stream, and never waits. An error ends the recording as broken.
    // Bytes after several seconds without confirm() may be of any of them, so the recording falls behind.
    Result<void> append(std::string_view bytes, int64_t now);
    // The source had no further commands at this time.
    void confirm(int64_t now);
    // The stream first delivers what was written since the last contact. That covers no time, until confirm().
    void fall_behind() { is_behind_ = true; }
    bool is_behind() const { return is_behind_; }
    int64_t covered_until() const { return covered_until_; }
    // `how`: see Aof::ended. The first call counts.
    void end(const std::string& how);

    // Stores everything that has arrived. append() may be called meanwhile, and a failed commit can be repeated.
    // Errors: those of the storage.
    Result<void> commit();

    // Whether a later run has reopened it. False if the manifest cannot be read.
    bool is_taken_over() const;

    // The replication history, which a failover renames.
    const std::string& replid() const { return replid_; }
    void set_replid(std::string replid) { replid_ = std::move(replid); }
    bool has_uncommitted_flush() const;
    int64_t received() const { return commands_->received(); }  // the replication offset
    uint64_t buffered_bytes() const;
    bool has_ended() const { return !ended_.empty(); }
    bool is_stored() const { return is_stored_; }
    bool is_complete() const { return !stored_.aof->is_open(); }  // its end is committed
    const Manifest& manifest() const { return stored_; }          // as it was last committed
    const std::optional<Error>& buffer_error() const { return buffer_error_; }
    uint64_t discarded_bytes() const { return discarded_bytes_; }  // of the segment that did not fit

  private:
    struct Segment {
        ScratchFile file;
        uint64_t bytes = 0;
        std::unique_ptr<storage::FileWriter> writer = {};
    };
    class SegmentUpload;
    // A commit that is not stored yet.
    struct Pending {
        Manifest manifest;
        std::unique_ptr<Segment> segment;  // null: there are no new commands, or they are stored
    };

    Result<void> start_commands(uint64_t database);
    void note_flushes();
    Result<std::unique_ptr<Segment>> new_segment() const;
    Result<void> cut_segment(Pending& next);
    void prepare_commit();
    Result<void> store_pending();
    Result<storage::Digest> store_text(const std::string& name, const std::string& text) const;
    void discard_buffer(const Error& why);

    RecordingPlace place_;
    Manifest stored_;
    std::vector<Delay> delays_;
    std::vector<Flush> flushes_;
    std::string replid_;
    std::string segment_mark_;
    uint64_t earlier_commands_ = 0;  // stored by earlier runs
    uint64_t discarded_bytes_ = 0;
    std::unique_ptr<Segment> filling_;  // null after the last cut
    std::unique_ptr<IncrFile> commands_;
    std::optional<Pending> pending_;
    uint64_t commands_at_cut_ = 0;
    int64_t covered_until_;
    std::string ended_;
    std::optional<Error> buffer_error_;
    bool is_stored_ = false, is_behind_ = false;
};

}  // namespace redisctl::backup
