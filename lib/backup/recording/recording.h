// One recording in the storage: a base RDB and the segments of commands after it. Commands are buffered in unnamed
// temporary files, already compressed and encrypted, so they survive an outage of the storage.
// A commit stores the segment first and then replaces the manifest, so the recording can be restored at any moment.
#pragma once

#include "backup/manifest.h"
#include "backup/private_folder.h"
#include "backup/recording/incr_file.h"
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
};

// Times are Unix seconds.
class Recording {
  public:
    // `base` describes the base RDB, after which the commands begin in `database`. Errors: io, of the buffer.
    static Result<std::unique_ptr<Recording>> begin(RecordingPlace place, Manifest base, uint64_t database,
                                                    int64_t base_time);
    Recording(RecordingPlace place, Manifest base, int64_t base_time);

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

    int64_t received() const { return commands_->received(); }  // the replication offset
    uint64_t buffered_bytes() const;
    bool has_ended() const { return !ended_.empty(); }
    bool is_stored() const { return is_stored_; }
    bool is_complete() const { return !stored_.aof->is_open(); }  // its end is committed
    const Manifest& manifest() const { return stored_; }          // as it was last committed
    const std::optional<Error>& buffer_error() const { return buffer_error_; }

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

    Result<std::unique_ptr<Segment>> new_segment() const;
    Result<void> cut_segment(Pending& next);
    void prepare_commit();
    Result<void> store_pending();
    Result<storage::Digest> store_text(const std::string& name, const std::string& text) const;
    void discard_buffer(const Error& why);

    RecordingPlace place_;
    Manifest stored_;
    std::vector<Delay> delays_;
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
