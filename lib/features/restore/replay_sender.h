// Sends each key of an RDB on one connection, and counts the replies. Used by replay only.
#pragma once

#include "fleet/pipeline.h"
#include "redis/dump_payload.h"
#include "redis/rdb_hash_converter.h"
#include "redis/rdb_stream_converter.h"
#include "redis/rdb_visitor.h"
#include "redis/value.h"
#include "restore/replay.h"
#include "restore/replica_pace.h"
#include "restore/request_window.h"
#include "restore/staged_key.h"

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

class ReplaySender final : public redis::RdbVisitor {
  public:
    ReplaySender(Context& context, std::unique_ptr<fleet::Pipeline> pipeline, const ReplayTask& task,
                 Replayed& replayed);

    Result<void> key(const redis::RdbKey& key) override;
    Result<void> value(std::string_view bytes) override;
    void value_size(const redis::RdbValueSize& size) override;
    Result<void> value_ends() override;
    Result<void> function(std::string_view code) override;

    // Waits for all replies.
    Result<void> finish() { return window_.receive(window_.unanswered()); }
    // After an interruption: briefly takes the replies that still come.
    void settle();

  private:
    // Entries of the file that are not sent. They count only when all before them are answered.
    struct LeftOut {
        uint32_t expired = 0, unselected = 0, existing = 0, functions = 0;
    };
    struct Pending {
        enum class What : uint8_t { preparation, key, publish, function, info } what;
        uint64_t database = 0;
        std::string name = {};  // of the key, the library, or the command of a preparation
        uint64_t place = 0;     // of the key in the file
        LeftOut after = {};
    };
    // What happens to the bytes of the current value.
    enum class Route : uint8_t { dropped, held, streamed, split, converted_stream, converted_hash };

    Result<void> leave_out(uint32_t LeftOut::*reason);
    void count(const LeftOut& left_out);
    void count_existing(const Pending& pending);
    Result<void> end_request(Pending::What what, std::string_view name);
    Result<void> end_preparation(std::string_view command);
    Result<void> end_piece(std::string_view command);
    Result<void> begin_value(uint64_t place);
    void begin_conversion(uint8_t to, uint64_t bytes);
    Result<void> restore_held(std::string_view tail = {});
    Result<void> restore_converted_stream();
    Result<void> restore_converted_hash();
    int64_t master_clock_ms() const { return clock_ms() + task_.target->clock_ahead_ms; }
    void begin_restore(uint64_t length);
    Result<void> end_restore();
    Result<void> publish(const StagedLength& length);
    Result<void> take_replies(const std::vector<redis::Value>& replies);
    Result<void> take_reply(const Pending& pending, const redis::Value& reply);
    Result<void> take_error(const Pending& pending, const redis::Value& reply);
    Result<void> take_published(const Pending& pending, Published published);
    Result<void> ask_info();
    Result<void> make_room(uint64_t memory, uint64_t payload);
    Result<void> keep_pace();
    Error changed() const;

    Context& context_;
    const ReplayTask& task_;
    Replayed& replayed_;
    RequestWindow window_;
    const std::string staging_;
    std::deque<Pending> pending_;
    uint64_t seen_ = 0;           // keys and libraries of the file
    uint64_t place_in_file_ = 0;  // keys alone, as RestoreFile counts
    std::optional<uint64_t> selected_;

    redis::RdbKey key_;
    Route route_ = Route::dropped;
    bool is_staged_ = false;
    uint64_t value_memory_ = 0;  // estimated
    uint64_t piece_begin_ = 0;   // written bytes
    uint64_t to_come_ = 0;       // bytes of a streamed value
    std::optional<redis::DumpPayload> payload_;
    std::string held_;
    std::optional<PieceWriter> pieces_;
    std::optional<redis::StreamConverter> stream_;
    std::optional<redis::HashConverter> hash_;

    ReplicaPace pace_;
    uint64_t paced_at_ = 0;  // sent bytes
    bool awaits_info_ = false, must_wait_ = false;
};

}  // namespace redisctl
